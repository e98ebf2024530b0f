package io.kurve.diskagent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.chunkserver.server.Chunkserver;
import io.kurve.chunkserver.server.ChunkserverConfig;
import io.kurve.chunkserver.store.ChunkStore;
import io.kurve.core.disk.Disk;
import io.kurve.core.disk.FileDisk;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Kind;
import io.kurve.core.metadata.DiskAgent.Obstacle;
import io.kurve.core.metadata.DiskAgent.ObstacleKind;
import io.kurve.core.telemetry.Tracer;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.testkit.failure.HaltingFaultHandler;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * On a machine made of files: what the kernel would say in a folder, and a sparse file for each
 * disk.
 */
class LocalDisksTest {

  private static final ClusterId CLUSTER = new ClusterId(new UUID(1, 1));
  private static final StoreId STORE = new StoreId(new UUID(2, 2));
  private static final StoreId OTHER = new StoreId(new UUID(3, 3));
  private static final long BYTES = 2L << 30;

  @TempDir Path machine = Path.of("/");

  @BeforeEach
  void makeMachine() throws IOException {
    Files.createDirectories(machine.resolve("dev/disk/by-id"));
    write("mountinfo", "");
  }

  /** A new process each time. */
  private LocalDisks agent(ClusterId cluster) {
    return agent(cluster, Runnable::run);
  }

  private LocalDisks agent(ClusterId cluster, Executor executor) {
    return new LocalDisks(
        new BlockDeviceScan(
            machine.resolve("block"), machine.resolve("dev"), machine.resolve("mountinfo")),
        cluster,
        executor);
  }

  private void write(String file, String text) throws IOException {
    Files.createDirectories(machine.resolve(file).getParent());
    Files.writeString(machine.resolve(file), text);
  }

  private Path plug(String name, String number) throws IOException {
    write("block/" + name + "/size", BYTES / 512 + "\n");
    write("block/" + name + "/dev", number + "\n");
    Path device = machine.resolve("dev/" + name);
    Files.createFile(device);
    put(device, BYTES - 1, "00");
    Files.createSymbolicLink(
        machine.resolve("dev/disk/by-id/id-" + name), Path.of("../../" + name));
    return device;
  }

  private static void put(Path device, long offset, String hex) throws IOException {
    try (FileChannel channel = FileChannel.open(device, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.wrap(HexFormat.of().parseHex(hex)), offset);
    }
  }

  private static byte[] head(Path device) throws IOException {
    try (InputStream in = Files.newInputStream(device)) {
      return in.readNBytes(2 << 20);
    }
  }

  private List<FoundDisk> disks() {
    return Stages.await(agent(CLUSTER).disks());
  }

  private void isRefused(Function<DiskAgent, CompletionStage<?>> order) {
    assertThatThrownBy(() -> Stages.await(order.apply(agent(CLUSTER))))
        .isInstanceOfSatisfying(
            KurveException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.REFUSED));
  }

  @Test
  void aDiskIsKnownBySerialElseWwnElseLink() throws IOException {
    for (String name : List.of("nvme0n1", "sda", "sdb", "vda")) {
      plug(name, "8:0");
    }
    write("block/nvme0n1/device/serial", "N1   \n");
    write("block/nvme0n1/wwid", "eui.1\n");
    write("block/sda/device/vpd_pg80", "\0p\0\4  S1");
    write("block/sdb/device/wwid", "naa.5\n");

    assertThat(disks())
        .map(disk -> disk.names().identity())
        .containsExactly("N1", "S1", "naa.5", "id-vda");
    assertThat(disks()).allMatch(disk -> disk.obstacle().isEmpty() && disk.sizeBytes() == BYTES);
  }

  /** The place under /sys/devices, and an attribute there that tells of the transport. */
  @ParameterizedTest
  @CsvSource({
    "pci0/ata1/host0/target0/block/sda,,,LOCAL",
    "pci0/host2/session1/target2/block/sda,,,REMOTE",
    "pci0/host2/rport-2:0-1/target2/block/sda,,,REMOTE",
    "pci0/host2/target2/block/sda,../../../srp_host/host2,x,REMOTE",
    "vmbus/host2/target2/block/sda,../../../fc_host/host2,x,REMOTE",
    "platform/vhci_hcd.0/usb3/host2/block/sda,,,REMOTE",
    "virtual/block/scinia,,,REMOTE",
    "pci0/nvme/nvme0/nvme0n1,device/transport,pcie,LOCAL",
    "virtual/nvme-fabrics/ctl/nvme0/nvme0n1,device/transport,tcp,REMOTE",
    "virtual/nvme-subsystem/nvme-subsys0/nvme0n1,device/nvme0/transport,pcie,LOCAL",
    "virtual/nvme-subsystem/nvme-subsys0/nvme0n1,device/nvme3/transport,rdma,REMOTE",
    "virtual/nvme-subsystem/nvme-subsys0/nvme0n1,device/nvme3/transport,fc,REMOTE",
    "virtual/nvme-subsystem/nvme-subsys0/nvme0n1,device/serial,no controller is left,REMOTE"
  })
  void aDiskBehindANetworkIsRemote(String place, @Nullable String file, String text, Kind kind)
      throws IOException {
    Path folder = machine.resolve("devices/" + place);
    String name = folder.getFileName().toString();
    Files.createDirectories(machine.resolve("block"));
    Files.createSymbolicLink(machine.resolve("block/" + name), Files.createDirectories(folder));
    plug(name, "8:0");
    if (file != null) {
      write(folder.resolve(file).normalize().toString(), text);
    }

    assertThat(disks()).map(disk -> disk.names().kind()).containsExactly(kind);
  }

  @Test
  void whatADriverOfVolumesHasAttachedIsNoDisk() throws IOException {
    for (String name : List.of("loop0", "loop1", "loop2", "rbd0", "dm-0", "sdb")) {
      plug(name, "7:0");
    }
    plug("sdc", "8:32");
    write("block/dm-0/slaves/rbd0/dev", "252:0");
    write("block/loop0/loop/backing_file", "/var/lib/kurve/x/mounts/attachment-7/attachment-7\n");
    write(
        "block/loop1/loop/backing_file",
        "/var/lib/kubelet/plugins/kubernetes.io~local-volume/volumeDevices/a/b\n");
    write("block/loop2/loop/backing_file", "/srv/disk.img\n");
    write(
        "mountinfo",
        """
        1 0 0:5 /sdb /var/lib/kubelet/plugins/kubernetes.io/csi/volumeDevices/publish/a/b rw - devtmpfs udev rw
        2 0 8:32 / /var/lib/kubelet/plugins/kubernetes.io/csi/other/1/globalmount rw - ext4 /dev/sdc rw
        """);

    assertThat(disks())
        .singleElement()
        .matches(disk -> disk.names().loop() && disk.names().path().endsWith("loop2"));
  }

  @ParameterizedTest
  @CsvSource({
    "1080,53ef,FILE_SYSTEM,ext4",
    "0,58465342,FILE_SYSTEM,XFS",
    "512,4546492050415254,PARTITION_TABLE,GPT",
    "510,55aa,PARTITION_TABLE,MBR",
    "536,4c564d3220303031,LVM,LVM2",
    "0,4c554b53babe,FOREIGN_SIGNATURE,LUKS",
    "4096,fc4e2ba9,FOREIGN_SIGNATURE,RAID",
    "524288,01,FOREIGN_SIGNATURE,unknown data at its start",
    "2147483000,01,FOREIGN_SIGNATURE,unknown data at its end"
  })
  void rule28ADiskWithAnythingOnItIsNamedAndLeftAlone(
      long offset, String hex, ObstacleKind kind, String named) throws IOException {
    Path device = plug("sda", "8:0");
    put(device, offset, hex);
    byte[] before = head(device);

    Obstacle obstacle = disks().getFirst().obstacle().orElseThrow();
    assertThat(obstacle.kind()).isEqualTo(kind);
    assertThat(obstacle.text()).contains(named);
    isRefused(agent -> agent.format("id-sda", STORE, false));
    isRefused(agent -> agent.wipe("id-sda", STORE));
    isRefused(agent -> agent.mark("id-sda", false));
    Stages.await(agent(CLUSTER).unmark("id-sda"));
    assertThat(head(device)).isEqualTo(before);
  }

  @ParameterizedTest
  @CsvSource({
    "mountinfo,1 0 8:1 / /boot rw - vfat /dev/sda1 rw,MOUNTED",
    "block/sda/holders/dm-0,x,MOUNTED",
    "block/sda/ro,1,READ_ONLY",
    "block/sda/size,2048,TOO_SMALL"
  })
  void noConfirmationHelpsWithWhatIsInUseOrUnfit(String file, String text, ObstacleKind kind)
      throws IOException {
    plug("sda", "8:0");
    write("block/sda/sda1/dev", "8:1");
    write(file, text);

    assertThat(disks().getFirst().obstacle()).map(Obstacle::kind).contains(kind);
    isRefused(agent -> agent.format("id-sda", STORE, true));
  }

  @Test
  void twoDisksOfOneSerialAreBothLeftAlone() throws IOException {
    for (String name : List.of("sda", "sdb")) {
      plug(name, "8:0");
      write("block/" + name + "/serial", "same");
    }
    isRefused(agent -> agent.format("same", STORE, true));
  }

  @Test
  void namespacesOfOneControllerDifferByWwidAndAStoreIsWipedUnderItsOldName() throws IOException {
    plug("nvme0n1", "259:0");
    write("block/nvme0n1/device/serial", "card");
    write("block/nvme0n1/wwid", "eui.1");
    Stages.await(agent(CLUSTER).format("card", STORE, false));
    plug("nvme0n2", "259:1");
    write("block/nvme0n2/device/serial", "card");
    write("block/nvme0n2/wwid", "eui.2");

    assertThat(disks()).map(disk -> disk.names().identity()).containsExactly("eui.1", "eui.2");
    Stages.await(agent(CLUSTER).wipe("card", STORE));
    assertThat(disks()).allMatch(disk -> disk.store().isEmpty());
  }

  @Test
  void aDiskWithoutAnIdIsListedAndUsableOnlyWithAPathLink() throws IOException {
    for (String name : List.of("loop0", "vda", "vdb")) {
      plug(name, "8:0");
      Files.delete(machine.resolve("dev/disk/by-id/id-" + name));
    }
    Files.createSymbolicLink(
        Files.createDirectories(machine.resolve("dev/disk/by-path")).resolve("pci-7"),
        Path.of("../../vdb"));

    assertThat(disks()).map(disk -> disk.names().identity()).containsExactly("vda", "pci-7");
    assertThat(disks())
        .map(disk -> disk.obstacle().map(Obstacle::kind))
        .containsExactly(Optional.of(ObstacleKind.NO_STABLE_NAME), Optional.empty());
  }

  @Test
  void partitionsAndMapsAreDerivedAndAStoreOnAPartitionProtectsItsDisk() throws IOException {
    plug("dm-0", "253:0");
    put(plug("sda", "8:0"), 510, "55aa");
    plug("sda1", "8:1");
    Files.move(machine.resolve("block/sda1"), machine.resolve("block/sda/sda1"));
    write("block/sda/sda1/partition", "1");
    write("block/sda/sda2/dev", "8:2");
    write("block/sda/serial", "S");
    write("mountinfo", "1 0 8:2 / / rw - ext4 /dev/sda2 rw");

    assertThat(disks())
        .map(disk -> disk.names().identity() + " " + disk.names().kind())
        .containsExactly("id-dm-0 DERIVED", "S LOCAL", "id-sda1 DERIVED");
    Stages.await(agent(CLUSTER).format("id-sda1", STORE, false));
    write("mountinfo", "");
    isRefused(agent -> agent.format("S", OTHER, true));
  }

  @Test
  void aMarkerShowsThroughAnotherPathAndOneThatIsLeftBehindIsNoData() throws IOException {
    Path device = plug("sda", "8:0");
    Path other = plug("sdb", "8:16");
    Path second = plug("sdc", "8:32");
    Files.delete(second);
    Files.createSymbolicLink(second, device);

    String marked = Stages.await(agent(CLUSTER).mark("id-sda", false));
    assertThat(Stages.await(agent(CLUSTER).fingerprint(second.toString()))).isEqualTo(marked);
    assertThat(Stages.await(agent(CLUSTER).fingerprint(other.toString()))).isNotEqualTo(marked);
    assertThat(disks()).allMatch(disk -> disk.obstacle().isEmpty());
    assertThat(Stages.await(agent(CLUSTER).mark("id-sda", false))).isNotEqualTo(marked);
    Stages.await(agent(CLUSTER).unmark("id-sda"));
    assertThat(head(device)).isEqualTo(head(other));

    Stages.await(agent(CLUSTER).mark("id-sda", false));
    Stages.await(agent(CLUSTER).format("id-sda", STORE, false));
    isRefused(agent -> agent.mark("id-sda", true));
    assertThatThrownBy(() -> agent(CLUSTER).fingerprint(machine.resolve("mountinfo").toString()))
        .hasMessageContaining("is no disk");
  }

  @Test
  void aMarkerOnADiskWhoseWipeIsConfirmedGivesItsBlockBack() throws IOException {
    Path device = plug("sda", "8:0");
    put(device, 524290, "0102");
    put(device, 528000, "03");
    byte[] before = head(device);
    DiskAgent agent = agent(CLUSTER);

    String cutOff = Stages.await(agent.mark("id-sda", true));
    String marked = Stages.await(agent.mark("id-sda", true));
    assertThat(Stages.await(agent.fingerprint(device.toString())))
        .isEqualTo(marked)
        .isNotEqualTo(cutOff);
    Stages.await(agent.unmark("id-sda"));
    assertThat(head(device)).isEqualTo(before);
  }

  @Test
  void aGivenDeviceIsTheOnlyDiskAndGoesByItsFileName() throws IOException {
    plug("sda", "8:0");
    DiskAgent agent =
        new LocalDisks(LocalDisks.given(plug("claim", "8:16")), CLUSTER, Runnable::run);
    Stages.await(agent.format("claim", STORE, false));

    assertThat(Stages.await(agent.disks()))
        .map(FoundDisk::store)
        .containsExactly(Optional.of(STORE));
  }

  @Test
  void aDiskThatHasGrownSaysByHowMuch() throws IOException {
    Path device = plug("sda", "8:0");
    Stages.await(agent(CLUSTER).format("id-sda", STORE, false));
    assertThat(disks().getFirst().unusedBytes()).isZero();

    put(device, 2 * BYTES - 1, "00");
    write("block/sda/size", String.valueOf(2 * BYTES / 512));
    assertThat(disks().getFirst().unusedBytes()).isBetween(BYTES, BYTES + (32 << 20));
  }

  @Test
  void rule28AnOrderThatComesAgainTouchesNoStoreThatWasOpened() throws IOException {
    Path device = plug("sda", "8:0");
    put(device, 1080, "53ef");
    Stages.await(agent(CLUSTER).format("id-sda", STORE, true));
    try (Disk disk = FileDisk.open(device)) {
      ChunkStore.open(disk, CLUSTER, new HaltingFaultHandler()).close();
    }
    put(device, 0, "00".repeat(4096)); // its first superblock is lost
    byte[] before = head(device);

    Stages.await(agent(CLUSTER).format("id-sda", STORE, true));
    isRefused(agent -> agent.format("id-sda", OTHER, true));
    isRefused(agent -> agent.wipe("id-sda", OTHER));
    assertThat(head(device)).isEqualTo(before);
    assertThat(disks().getFirst().store()).contains(STORE);
    assertThat(Stages.await(agent(new ClusterId(new UUID(9, 9))).disks()).getFirst().obstacle())
        .hasValueSatisfying(obstacle -> assertThat(obstacle.text()).contains(CLUSTER.toString()));

    Stages.await(agent(CLUSTER).wipe("id-sda", STORE));
    Stages.await(agent(CLUSTER).wipe("id-sda", STORE));
    assertThat(disks())
        .singleElement()
        .matches(disk -> disk.store().isEmpty() && disk.obstacle().isEmpty());
  }

  @Test
  void rule28AChunkserverOpensNoStoreButItsOwn() throws IOException {
    Path device = plug("sda", "8:0");
    Stages.await(agent(CLUSTER).format("id-sda", OTHER, false));
    ClusterKey.create(machine.resolve("key"));
    byte[] before = head(device);
    ChunkserverConfig config =
        ChunkserverConfig.parse(
            "--store",
            device.toString(),
            "--store-id",
            STORE.toString(),
            "--cluster-id",
            CLUSTER.toString(),
            "--key-file",
            machine.resolve("key").toString(),
            "--mds",
            "127.0.0.1:1",
            "--failure-domain",
            "a");

    assertThatThrownBy(() -> new Chunkserver(config, new HaltingFaultHandler(), Tracer.OFF))
        .hasMessageContaining("should hold store " + STORE)
        .hasMessageContaining(OTHER.toString());
    assertThat(head(device)).isEqualTo(before);
  }

  @Test
  @Tag("slow")
  void aDiskThatHangsHidesNoOtherAndKeepsOneThread() throws IOException {
    plug("sda", "8:0");
    plug("sdb", "8:16");
    List<Runnable> hanging = new ArrayList<>();
    LocalDisks agent =
        agent(
            CLUSTER,
            read -> {
              if (hanging.isEmpty()) {
                hanging.add(read);
              } else {
                read.run();
              }
            });
    for (int i = 0; i < 2; i++) {
      assertThat(Stages.await(agent.disks()))
          .map(disk -> disk.obstacle().map(DiskAgent.Obstacle::kind))
          .containsExactly(Optional.of(DiskAgent.ObstacleKind.UNREADABLE), Optional.empty());
    }
    assertThatThrownBy(() -> Stages.await(agent.format("id-sda", STORE, true)))
        .hasMessageContaining("does not respond");
    hanging.getFirst().run();
    assertThat(Stages.await(agent.disks())).allMatch(disk -> disk.obstacle().isEmpty());
  }

  @Test
  @Tag("slow")
  void aDiskThatHangsWhenAskedForItsSerialKeepsItsNameAndHoldsUpNoOther() throws Exception {
    plug("vda", "252:0");
    plug("vdb", "252:16");
    write("block/vda/serial", "hung");
    write("block/vdb/serial", "sound");
    LocalDisks agent = agent(CLUSTER);
    assertThat(Stages.await(agent.disks())).allMatch(disk -> disk.obstacle().isEmpty());
    Path serial = machine.resolve("block/vda/serial");
    Files.delete(serial);
    assertThat(new ProcessBuilder("mkfifo", serial.toString()).start().waitFor()).isZero();

    // A read of the pipe waits until this end is closed.
    try (FileChannel _ =
        FileChannel.open(serial, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      assertThat(Stages.await(agent.disks()))
          .map(disk -> disk.names().identity() + " " + disk.obstacle().map(Obstacle::kind))
          .containsExactly("hung Optional[UNREADABLE]", "sound Optional.empty");
      Stages.await(agent.format("sound", STORE, false));
      assertThatThrownBy(() -> Stages.await(agent.format("hung", OTHER, true)))
          .hasMessageContaining("does not respond");
      assertThat(Stages.await(agent.stores())).isEmpty();
      assertThat(disks()).as("for a new agent").hasSize(2);
    }
  }

  @Test
  void aSuccessorIsWipedUnderTheOldNamesOfItsDiskAndItsStore() throws IOException {
    plug("sda", "8:0");
    Stages.await(agent(CLUSTER).format("id-sda", STORE.successor(7), false));

    Stages.await(agent(CLUSTER).wipe("former-name", STORE));

    assertThat(disks()).singleElement().matches(disk -> disk.store().isEmpty());
  }
}
