package io.kurve.diskagent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.disk.Disk;
import io.kurve.core.disk.FileDisk;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskFiles;
import io.kurve.core.unit.ByteSize;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiskFolderTest {
  private static final ClusterId CLUSTER = new ClusterId(new UUID(1, 1));
  private static final StoreId STORE = new StoreId(new UUID(2, 2));
  private static final long GIB = 1L << 30;
  private static final String FIRST = "file-00000000-1";
  private static final String SECOND = "file-00000000-2";

  @TempDir Path folder = Path.of("/");

  private FolderFileSystem fileSystem =
      new FolderFileSystem("ext4", "/dev/sda1", List.of("rw"), 100 * GIB, 50 * GIB);

  /** A new process each time. */
  private LocalDisks agent(long gibibytes) {
    DiskFolder files =
        new DiskFolder(folder, CLUSTER, new ByteSize(gibibytes * GIB), 15, _ -> fileSystem);
    return new LocalDisks(List::of, Optional.of(files), CLUSTER, Runnable::run);
  }

  private List<FoundDisk> listed(long gibibytes) {
    return Stages.await(agent(gibibytes).disks());
  }

  @Test
  void anOrderCreatesTheFileAndAWipeDeletesIt() throws IOException {
    assertThat(listed(2)).hasSize(1).allMatch(DiskFiles::isPlanned);
    assertThat(folder).isEmptyDirectory();

    Stages.await(agent(2).format(FIRST, STORE, false));
    try (Disk ofChunkserver = FileDisk.open(folder.resolve(FIRST))) {
      assertThat(ofChunkserver.sizeBytes()).isEqualTo(2 * GIB);
      assertThat(listed(2).getLast().store()).contains(STORE);
    }
    assertThatThrownBy(() -> Stages.await(agent(2).wipe(FIRST, new StoreId(new UUID(3, 3)))))
        .hasMessageContaining("left untouched");

    Stages.await(agent(2).wipe(FIRST, STORE));
    Stages.await(agent(2).wipe(FIRST, STORE));
    assertThat(folder).isEmptyDirectory();
  }

  @Test
  void aLargerSizePlansTheDifferenceAndASmallerOneChangesNothing() throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(folder.resolve(FIRST).toFile(), "rw")) {
      file.setLength(4 * GIB);
    }

    assertThat(listed(2).stream().map(FoundDisk::sizeBytes)).containsExactly(4 * GIB);
    assertThat(listed(7).stream().map(FoundDisk::sizeBytes)).containsExactly(4 * GIB, 3 * GIB);
    assertThat(listed(5).getLast().obstacle().orElseThrow().text()).contains("6144Mi or more");
  }

  @Test
  void aPartialFileIsRemovedAndALinkIsNoDisk() throws IOException {
    Files.writeString(folder.resolve("partial"), "left by a crash");
    Files.createSymbolicLink(folder.resolve(FIRST), Files.writeString(folder.resolve("own"), "x"));

    assertThat(listed(2).stream().map(disk -> disk.names().identity())).containsExactly(SECOND);
    assertThat(folder.resolve("partial")).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource({
    "tmpfs, tmpfs, rw, 50, not durable",
    "overlay, overlay, rw, 50, not durable",
    "nfs4, server:/data, rw, 50, not known to keep",
    "fuse.sshfs, server:, rw, 50, not known to keep",
    "btrfs, /dev/sda1, rw, 50, copies on write",
    "ext4, /dev/zram0, rw, 50, is in memory",
    "ext4, /dev/sda1, nobarrier, 50, without write barriers",
    "xfs, /dev/sda1, rw, 21, only 1 GiB more"
  })
  void anUnsafeOrFullFileSystemGetsNoFile(
      String type, String source, String option, long freeGibibytes, String cause) {
    fileSystem =
        new FolderFileSystem(type, source, List.of(option), 100 * GIB, freeGibibytes * GIB);

    assertThat(listed(2).getFirst().obstacle().orElseThrow().text()).contains(cause);
    assertThatThrownBy(() -> Stages.await(agent(2).format(FIRST, STORE, true)))
        .isInstanceOf(KurveException.class);
    assertThat(folder).isEmptyDirectory();
  }

  @Test
  void theFilesOfOtherClustersAreFoundBehindAnAbsoluteLinkOfTheNode() throws IOException {
    Path disks =
        Files.createDirectories(folder.resolve("1/root/data/" + UUID.randomUUID() + "/disks"));
    Files.createFile(disks.resolve("file-0123abcd-1"));
    Files.createFile(disks.resolve("partial"));
    Files.createSymbolicLink(folder.resolve("1/root/kurve"), Path.of("/data"));
    DiskFolder own =
        new DiskFolder(
            Path.of("/kurve/" + CLUSTER + "/disks"), CLUSTER, new ByteSize(0), 0, _ -> fileSystem);

    assertThat(own.filesOfAllClusters(new NodeRoot(folder)))
        .map(file -> file.names().identity())
        .containsExactly("file-0123abcd-1");
  }
}
