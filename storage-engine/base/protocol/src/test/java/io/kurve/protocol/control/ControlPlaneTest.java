package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ChunkserverCommands;
import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.ClusterRecovery;
import io.kurve.core.metadata.DiskAgent;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.Maintenance;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.RebuildLimits;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.protocol.convert.ProvisionMessages;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ControlPlaneTest extends ControlFixture {
  @Test
  void publicationsGoThereAndBack() throws Exception {
    Provisioning mds = client(identity(Role.CLI), mds()).provisioning();
    VolumeAdmin.NewVolume wanted = new VolumeAdmin.NewVolume("demo", 4L << 30, 4096, true);
    for (Optional<Duration> retention :
        List.of(Optional.of(Duration.ZERO), Optional.<Duration>empty())) {
      assertThat(get(mds.provision("r-1", wanted, retention))).isEqualTo(Samples.VOLUME);
      assertThat(last()).containsExactly("r-1", wanted, retention);
    }
    assertThat(get(mds.provisioned(Samples.VOLUME_ID))).isEqualTo(Samples.PROVISIONED);
    assertThat(get(mds.allProvisioned())).containsExactly(Samples.PROVISIONED);
    assertThat(get(mds.room())).isEqualTo(5L << 30);
    Access access = new Access(false, true);
    assertThat(get(mds.publish(Samples.VOLUME_ID, 2, "a", access, 9)))
        .isEqualTo(Samples.PUBLICATION);
    assertThat(last()).containsExactly(Samples.VOLUME_ID, 2L, "a", access, 9);
    for (Optional<String> host : List.of(Optional.of("a"), Optional.<String>empty())) {
      get(mds.unpublish(Samples.VOLUME_ID, 3, host));
      assertThat(last()).containsExactly(Samples.VOLUME_ID, 3L, host);
    }
    Volume.Formatted xfs = new Volume.Formatted("xfs", "0-1");
    get(mds.recordFileSystem(Samples.VOLUME_ID, Samples.ATTACHMENT_ID, xfs, true));
    assertThat(last()).containsExactly(Samples.VOLUME_ID, Samples.ATTACHMENT_ID, xfs, true);
    for (Optional<String> failure : List.of(Optional.of("shut down"), Optional.<String>empty())) {
      get(mds.reportFileSystem(Samples.VOLUME_ID, Samples.ATTACHMENT_ID, failure));
      assertThat(last()).containsExactly(Samples.VOLUME_ID, Samples.ATTACHMENT_ID, failure);
      Provisioning.Provisioned volume =
          new Provisioning.Provisioned(
              Samples.USE, Optional.empty(), false, 1, List.of(), failure, new VolumeId(1));
      assertThat(ProvisionMessages.provisioned(ProvisionMessages.provisioned(volume)))
          .isEqualTo(volume);
    }
  }

  @Test
  void aDiskAgentObeysWhoHasTheKeyAndNobodyElse() throws Exception {
    HostAndPort address =
        opened(
                ControlServer.start(
                    ANY_PORT, identity(Role.DISK_AGENT), new DiskAgentServices(fake.new Agent())))
            .address();
    DiskAgent agent =
        opened(new DiskAgentClient(address, identity(Role.CLI), Duration.ofSeconds(20)));
    StoreId store = Samples.REPLICA.store();
    assertThat(get(agent.disks())).containsExactly(Samples.FOUND_DISK);
    assertThat(get(agent.mark("S1", true))).isEqualTo("mark of S1 true");
    assertThat(get(agent.fingerprint("/dev/sdb"))).isEqualTo("fingerprint of /dev/sdb");
    get(agent.unmark("S1"));
    assertThat(last()).containsExactly("S1");
    get(agent.format("S1", store, true));
    assertThat(last()).containsExactly("S1", store, true);
    get(agent.wipe("S1", store));
    assertThat(last()).containsExactly("S1", store);

    ClusterContact other =
        ClusterContact.parse(
            new ClusterContact(Samples.CLUSTER, ClusterKey.draw(), List.of(address)).toText(),
            "a test");
    DiskAgent stranger =
        opened(
            new DiskAgentClient(
                other.mds().getFirst(), other.identity(Role.CLI), Duration.ofSeconds(20)));
    assertThat(failure(stranger.wipe("S1", store)).code()).isEqualTo(ErrorCode.REFUSED);
    assertThat(failure(stranger.format("S1", store, true)).code())
        .as("the operator drops its claim on a disk that is REFUSED")
        .isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(last()).containsExactly("S1", store);
    assertThat(other.toString()).doesNotContain(other.key());
  }

  @Test
  void metadataAndVolumesGoThereAndBack() throws Exception {
    MdsClient client = client(identity(Role.CLIENT), mds());
    MetadataService metadata = client.metadata();
    assertThat(get(metadata.open("demo", "host-a", "r-1", AccessMode.SHARED)))
        .isEqualTo(Samples.OPENED);
    assertThat(last())
        .containsExactly("demo", "host-a", "r-1", AccessMode.SHARED, TakeOver.FROM_NOBODY);
    TakeOver takeOver = TakeOver.from(Set.of(Samples.ATTACHMENT_ID, new AttachmentId(7)));
    get(metadata.open("demo", "host-a", "r-1", AccessMode.EXCLUSIVE, takeOver));
    assertThat(last()).containsExactly("demo", "host-a", "r-1", AccessMode.EXCLUSIVE, takeOver);
    assertThat(get(metadata.renew("host-a", List.of(Samples.ATTACHMENT_ID))))
        .containsExactly(Samples.ATTACHMENT_ID);
    get(metadata.close("host-a", Samples.ATTACHMENT_ID));
    assertThat(last()).containsExactly("host-a", Samples.ATTACHMENT_ID);
    assertThat(get(metadata.segment(Samples.VOLUME_ID, Samples.ATTACHMENT_ID, 9, true)))
        .isEqualTo(Samples.MAPPING);
    assertThat(last()).containsExactly(Samples.VOLUME_ID, Samples.ATTACHMENT_ID, 9L, true);
    assertThat(get(metadata.placements(List.of(Samples.COPYSET.id()))))
        .containsExactly(Samples.PLACEMENT);
    assertThat(get(metadata.volume(Samples.VOLUME_ID))).isEqualTo(Samples.VOLUME);

    VolumeAdmin volumes = client(identity(Role.CLI), mds()).volumes();
    VolumeAdmin.NewVolume wanted = new VolumeAdmin.NewVolume("demo", 4L << 30, 4096, true);
    assertThat(get(volumes.create("r-2", wanted))).isEqualTo(Samples.VOLUME);
    assertThat(last()).containsExactly("r-2", wanted);
    assertThat(get(volumes.list())).containsExactly(Samples.USE);
    get(volumes.delete(Samples.VOLUME_ID, Optional.empty()));
    assertThat(last()).containsExactly(Samples.VOLUME_ID, Optional.empty());
    get(volumes.delete(Samples.VOLUME_ID, Optional.of(Duration.ZERO)));
    assertThat(last()).containsExactly(Samples.VOLUME_ID, Optional.of(Duration.ZERO));
    assertThat(get(volumes.undelete(Samples.VOLUME_ID, "back"))).isEqualTo(Samples.VOLUME);
    assertThat(last()).containsExactly(Samples.VOLUME_ID, "back");
    get(volumes.purge(Samples.VOLUME_ID));
    assertThat(last()).containsExactly(Samples.VOLUME_ID);
    assertThat(get(volumes.policy())).isEqualTo(Samples.POLICY);
    var change = new VolumeAdmin.PolicyChange(Optional.empty(), Optional.of(Duration.ofMinutes(5)));
    assertThat(get(volumes.changePolicy(change))).isEqualTo(change.of(Samples.POLICY));
    assertThat(last()).containsExactly(change);
    get(volumes.confirmClock());
    get(volumes.drain(Samples.REPLICA.chunkserver(), true));
    assertThat(last()).containsExactly(Samples.REPLICA.chunkserver(), true);
    get(volumes.fence(Samples.ATTACHMENT_ID));
    assertThat(last()).containsExactly(Samples.ATTACHMENT_ID);
  }

  @Test
  @Tag("slow")
  void recoveriesGoThereAndBack() throws Exception {
    ClusterRecovery recovery = client(identity(Role.CLI), mds()).recovery();
    assertThat(get(recovery.recover(Set.of(Samples.REPLICA.chunkserver()))))
        .isEqualTo(Samples.RECOVERY);
    assertThat(last()).containsExactly(Set.of(Samples.REPLICA.chunkserver()));
    assertThat(get(recovery.recoverCopysets(Set.of(Samples.COPYSET.id()), true)))
        .isEqualTo(Samples.LOSSES);
    assertThat(last()).containsExactly(Set.of(Samples.COPYSET.id()), true);
  }

  @Test
  void failuresArriveWithCodeTextAndCure() throws Exception {
    VolumeAdmin volumes = client(identity(Role.CLI), mds()).volumes();
    KurveException missing = failure(volumes.info("nöne"));
    assertThat(missing.code()).isEqualTo(ErrorCode.NOT_FOUND);
    assertThat(missing.text()).isEqualTo("volume 'nöne' does not exist");
    assertThat(missing.cure()).isEqualTo("kurve volume list — ü");
    assertThat(failure(volumes.resize("demo", 1)).code()).isEqualTo(ErrorCode.NO_SPACE);
  }

  @Test
  void chunkserversAndInspectionGoThereAndBack() throws Exception {
    MdsClient client = client(identity(Role.CHUNKSERVER), mds());
    ChunkserverRegistry registry = client.chunkservers();
    assertThat(get(registry.register(Samples.NEWCOMER)))
        .isEqualTo(
            new ChunkserverRegistry.Registration.Confirmed(
                Samples.REPLICA.chunkserver(), Duration.ofMillis(900), Set.of(Samples.COPYSET)));
    assertThat(last()).containsExactly(Samples.NEWCOMER);
    assertThat(get(registry.heartbeat(Samples.REPORT))).isEqualTo(Samples.HEARTBEAT);
    assertThat(last()).containsExactly(Samples.REPORT);
    ClusterInspection inspection = client.inspection();
    assertThat(get(inspection.status())).isEqualTo(Samples.STATUS);
    assertThat(get(inspection.disks())).containsExactly(Samples.DISK);
    assertThat(get(inspection.copysets())).containsExactly(Samples.PLACEMENT);
  }

  @Test
  void maintenanceGoesThereAndBack() throws Exception {
    Maintenance maintenance = client(identity(Role.CLI), mds()).maintenance();
    assertThat(get(maintenance.permitStop("host-a", Duration.ofMinutes(5))))
        .isEqualTo(new Maintenance.StopAnswer.Permitted(Duration.ofMinutes(5)));
    assertThat(last()).containsExactly("host-a", Duration.ofMinutes(5));
    assertThat(get(maintenance.permitStop("host-b", Duration.ZERO)))
        .isEqualTo(Samples.STOP_REFUSED);
    get(maintenance.endStop("host-a"));
    assertThat(last()).containsExactly("host-a");
    assertThat(get(maintenance.rebuildLimits())).isEqualTo(new RebuildLimits(1L << 30, 7));
    assertThat(
            get(
                maintenance.changeRebuildLimits(
                    new RebuildLimits.Change(Optional.of(0L), Optional.empty()))))
        .isEqualTo(new RebuildLimits(0, 7));
    get(maintenance.removeDisk(Samples.REPLICA.chunkserver()));
    assertThat(last()).containsExactly(Samples.REPLICA.chunkserver());
  }

  private ChunkserverCommands commands(HostAndPort address) {
    return opened(
        new ChunkserverCommandsClient(
            replica -> Optional.of(address), identity(Role.MDS), Duration.ofSeconds(5)));
  }

  @Test
  void commandsReachTheStoreThatTheyNameAndNoOther() throws Exception {
    Identity store = Identity.ofStore(Samples.CLUSTER, key, Samples.STORE, new StoreGeneration(1));
    HostAndPort address =
        opened(ControlServer.start(ANY_PORT, store, new ChunkserverServices(fake.new Commands())))
            .address();
    ChunkserverCommands commands = commands(address);
    get(
        commands.createCopyset(
            Samples.REPLICA, Samples.AUTHORITY, Samples.COPYSET, Samples.MEMBERSHIP));
    assertThat(last())
        .containsExactly(Samples.REPLICA, Samples.AUTHORITY, Samples.COPYSET, Samples.MEMBERSHIP);
    get(commands.grant(Samples.REPLICA, Samples.AUTHORITY, Samples.COPYSET, Samples.GRANT));
    assertThat(last())
        .containsExactly(Samples.REPLICA, Samples.AUTHORITY, Samples.COPYSET, Samples.GRANT);
    get(
        commands.purgeVolume(
            Samples.REPLICA, Samples.AUTHORITY, Samples.COPYSET, Samples.VOLUME_ID, 55));
    assertThat(last()).contains(55L, Samples.VOLUME_ID);
    get(
        commands.changeMembership(
            Samples.REPLICA, Samples.AUTHORITY, Samples.COPYSET, Samples.MEMBERSHIP));
    assertThat(last())
        .containsExactly(Samples.REPLICA, Samples.AUTHORITY, Samples.COPYSET, Samples.MEMBERSHIP);
    get(commands.purgeReplica(Samples.REPLICA, Samples.AUTHORITY, Samples.COPYSET, 56));
    assertThat(last()).containsExactly(Samples.REPLICA, Samples.AUTHORITY, Samples.COPYSET, 56L);
    assertThat(get(commands.chunksOf(Samples.REPLICA, Samples.COPYSET, Samples.VOLUME_ID)))
        .containsExactly(4L, 5L);
    get(commands.succeed(Samples.REPLICA, Samples.AUTHORITY, Samples.COPYSET, Samples.COPYSET));
    assertThat(last())
        .containsExactly(Samples.REPLICA, Samples.AUTHORITY, Samples.COPYSET, Samples.COPYSET);
    assertThat(get(commands.contents(Samples.REPLICA, Samples.COPYSET)))
        .isEqualTo(Samples.CONTENTS);

    KurveException refused =
        failure(commands.chunksOf(Samples.OTHER, Samples.COPYSET, Samples.VOLUME_ID));
    assertThat(refused.code()).isEqualTo(ErrorCode.REFUSED);
    assertThat(refused.text())
        .contains(Samples.STORE.toString())
        .contains(Samples.OTHER.store().toString());
  }

  /** The MDS takes REFUSED to mean that the copyset needs no such grant. */
  @Test
  void aGrantIsRefusedOnlyByItsTarget() throws Exception {
    Identity store = Identity.ofStore(Samples.CLUSTER, key, Samples.STORE, new StoreGeneration(1));
    ChunkserverCommands commands =
        commands(
            opened(
                    ControlServer.start(
                        ANY_PORT, store, new ChunkserverServices(fake.new Commands())))
                .address());

    KurveException unreached =
        failure(commands.grant(Samples.OTHER, Samples.AUTHORITY, Samples.COPYSET, Samples.GRANT));
    assertThat(unreached.code()).isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(unreached.text()).contains(Samples.OTHER.store().toString());

    fake.refusesGrants = true;
    KurveException purged =
        failure(commands.grant(Samples.REPLICA, Samples.AUTHORITY, Samples.COPYSET, Samples.GRANT));
    assertThat(purged.code()).isEqualTo(ErrorCode.REFUSED);
  }

  @Test
  void strangersAreRefusedWithBothValues() throws Exception {
    HostAndPort address = mds();
    ClusterId foreign = new ClusterId(new UUID(1, 2));
    KurveException otherCluster =
        failure(client(Identity.of(foreign, key, Role.CLI), address).inspection().status());
    assertThat(otherCluster.code()).isEqualTo(ErrorCode.REFUSED);
    assertThat(otherCluster.text())
        .contains(foreign.toString())
        .contains(Samples.CLUSTER.toString());
    ClusterKey otherKey = ClusterKey.create(folder.resolve("other.key"));
    KurveException wrongKey =
        failure(
            client(Identity.of(Samples.CLUSTER, otherKey, Role.CLI), address)
                .inspection()
                .status());
    assertThat(wrongKey.code()).isEqualTo(ErrorCode.REFUSED);
    assertThat(wrongKey.text()).contains(otherKey.fingerprint()).contains(key.fingerprint());
    assertThat(fake.asked).isEmpty();
  }

  @Test
  void nobodyCallsWhatIsNotForItsRole() throws Exception {
    HostAndPort mds = mds();
    MdsClient host = client(identity(Role.VOLUME_HOST), mds);
    assertThat(get(host.metadata().volume(Samples.VOLUME_ID))).isEqualTo(Samples.VOLUME);
    int before = fake.asked.size();
    KurveException asChunkserver = failure(host.chunkservers().register(Samples.NEWCOMER));
    assertThat(asChunkserver.code()).isEqualTo(ErrorCode.REFUSED);
    assertThat(asChunkserver.text()).contains("volume host").contains("ChunkserverRegistry");
    MdsClient person = client(identity(Role.CLI), mds);
    assertThat(failure(person.chunkservers().heartbeat(Samples.REPORT)).code())
        .isEqualTo(ErrorCode.REFUSED);
    MdsClient chunkserver = client(identity(Role.CHUNKSERVER), mds);
    assertThat(failure(chunkserver.volumes().delete(Samples.VOLUME_ID, Optional.empty())).code())
        .isEqualTo(ErrorCode.REFUSED);
    assertThat(failure(chunkserver.metadata().close("host-a", Samples.ATTACHMENT_ID)).code())
        .isEqualTo(ErrorCode.REFUSED);
    Identity store = Identity.ofStore(Samples.CLUSTER, key, Samples.STORE, new StoreGeneration(1));
    HostAndPort address =
        opened(ControlServer.start(ANY_PORT, store, new ChunkserverServices(fake.new Commands())))
            .address();
    for (Role role : List.of(Role.CLIENT, Role.VOLUME_HOST, Role.CLI, Role.CHUNKSERVER)) {
      ChunkserverCommands commands =
          opened(
              new ChunkserverCommandsClient(
                  replica -> Optional.of(address), identity(role), Duration.ofSeconds(5)));
      assertThat(
              failure(
                      commands.purgeVolume(
                          Samples.REPLICA,
                          Samples.AUTHORITY,
                          Samples.COPYSET,
                          Samples.VOLUME_ID,
                          1))
                  .code())
          .isEqualTo(ErrorCode.REFUSED);
    }
    assertThat(fake.asked).hasSize(before);
  }

  @Test
  void aTakenPortIsNamed() {
    HostAndPort address = mds();
    assertThatThrownBy(() -> ControlServer.start(address, identity(Role.MDS), fake.mds()))
        .isInstanceOf(KurveException.class)
        .hasMessageContaining(address.toString())
        .hasMessageContaining("in use");
  }

  @Test
  void theVolumeHostServesOnASocketOfItsOwner() throws Exception {
    Path socket = folder.resolve("host.sock");
    ServerSocketChannel stale = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    stale.bind(UnixDomainSocketAddress.of(socket));
    stale.close();
    assertThat(socket).exists();
    Identity self = identity(Role.VOLUME_HOST);
    VolumeHostServices services = new VolumeHostServices(fake.new Host());
    opened(ControlServer.startOnSocket(socket, self, services));
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(socket)))
        .isEqualTo("rw-------");
    VolumeHostClient host =
        opened(new VolumeHostClient(socket, identity(Role.CLI), Duration.ofSeconds(5)));
    assertThat(get(host.attach("demo"))).isEqualTo(Samples.DEVICE);
    assertThat(last()).containsExactly("demo", Set.of());
    get(host.attach("demo", Set.of(Samples.ATTACHMENT_ID)));
    assertThat(last()).containsExactly("demo", Set.of(Samples.ATTACHMENT_ID));
    assertThat(get(host.list())).containsExactly(Samples.DEVICE);
    assertThat(get(host.info("demo"))).isEqualTo(Samples.DEVICE);
    assertThat(get(host.resize("demo"))).isEqualTo(Samples.DEVICE);
    get(host.detach("demo", true));
    assertThat(last()).containsExactly("demo", true);
    assertThatThrownBy(() -> ControlServer.startOnSocket(socket, self, services))
        .isInstanceOf(KurveException.class)
        .hasMessageContaining("another process");
  }

  private List<Object> last() {
    return fake.asked.getLast();
  }
}
