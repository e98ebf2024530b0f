package io.kurve.metaserver.tree;

import static io.kurve.fsprotocol.FileLimits.ROOT_INODE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.fsprotocol.BucketSlices;
import io.kurve.fsprotocol.LeaseBudget;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Lookup;
import io.kurve.fsprotocol.v1.Make;
import io.kurve.fsprotocol.v1.OpenSession;
import io.kurve.fsprotocol.v1.SetAttributes;
import io.kurve.fsprotocol.v1.Slot;
import io.kurve.metaserver.maintenance.Maintenance;
import io.kurve.metaserver.maintenance.Ownership;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.volume.SimulatedVolume;
import io.kurve.testkit.object.InMemoryObjectStore;
import io.kurve.testkit.time.SeededRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A namespace on a tree that has a damaged page. */
final class DamagedFileSystemTest {
  private static final int FILES = 1500;
  private static final long FOLDER = ROOT_INODE + 1;
  private static final long LAST_FILE = FOLDER + FILES;

  private StoreRig rig = new StoreRig();
  private TreeStore tree = rig.open();
  private Namespace namespace = namespace();
  private long session = mount("first");
  private long sequence;

  private Namespace namespace() {
    return new Namespace(
        tree,
        rig.loop,
        InstantSource.fixed(Instant.ofEpochSecond(1000)),
        new SeededRandom(1),
        1 << 30,
        CacheMode.THROUGH,
        new LeaseBudget(10_000));
  }

  private long mount(String id) {
    OpenSession.Builder mount = OpenSession.newBuilder().setHost(id).setBootId(id).setMountId(id);
    return rig.await(namespace.call(FileRequest.newBuilder().setOpenSession(mount).build()))
        .getSession();
  }

  private CompletionStage<FileReply> send(FileRequest.Builder request) {
    return namespace.call(
        request.setSession(session).setSlot(Slot.newBuilder().setSequence(++sequence)).build());
  }

  private CompletionStage<FileReply> make(long parent, String name, int mode) {
    return send(
        FileRequest.newBuilder()
            .setMake(
                Make.newBuilder()
                    .setParent(parent)
                    .setName(ByteString.copyFromUtf8(name))
                    .setMode(mode)));
  }

  private boolean isReadable(int file) {
    Lookup.Builder name =
        Lookup.newBuilder().setParent(FOLDER).setName(ByteString.copyFromUtf8("f" + file));
    return rig.outcome(send(FileRequest.newBuilder().setLookup(name))).isEmpty();
  }

  /** The last file gets a wrong link count, which a check must still find. */
  private void populate() {
    rig.await(make(ROOT_INODE, "d", Inode.DIRECTORY));
    IntStream.range(0, FILES).forEach(file -> rig.await(make(FOLDER, "f" + file, Inode.REGULAR)));
    rig.await(
        namespace.transact(records -> {
          Inode inode = records.inode(LAST_FILE).orElseThrow();
          inode.addLinks(1);
          records.save(inode);
          return true;
        }));
    rig.checkpoint();
  }

  /** The first block of the leaf that has the key. */
  private long blockOf(ByteString key) {
    PageRef ref = rig.superblock().root();
    while (true) {
      long block = StoreRig.LAYOUT.pageOffset(ref.number()) / SimulatedVolume.BLOCK;
      ByteString bytes = ByteString.EMPTY;
      for (int part = 0; part < Page.BYTES / SimulatedVolume.BLOCK; part++) {
        bytes = bytes.concat(ByteString.copyFrom(rig.volume.block(block + part)));
      }
      Page page = new Page(bytes.toByteArray());
      if (page.level() == 0) {
        return block;
      }
      ref = page.child(page.route(key.toByteArray()));
    }
  }

  private void restart() {
    rig = rig.restarted();
    tree = rig.open();
    namespace = namespace();
  }

  private List<String> check() {
    InMemoryObjectStore objects = new InMemoryObjectStore();
    SeededRandom random = new SeededRandom(2);
    Ownership ownership =
        new Ownership(namespace, new Ownership.Prefix("files", objects, "fs/"), rig.loop, random);
    try (Maintenance maintenance =
        Maintenance.onBucket(
            namespace,
            new BucketSlices(objects, "fs/"),
            ownership,
            rig.loop,
            random,
            new TaskLimit(rig.loop))) {
      FileRequest check = FileRequest.newBuilder().setCheck(Empty.getDefaultInstance()).build();
      return rig.await(maintenance.call(check)).getCheck().getProblemsList();
    }
  }

  @Test
  void theCheckNamesEveryUnreadableFileAndContinuesBehindTheDamage() {
    populate();
    rig.volume.flipBit(blockOf(Table.INODES.key(FOLDER + FILES / 2).content()));
    restart();
    List<String> unreadable =
        IntStream.range(0, FILES).filter(f -> !isReadable(f)).mapToObj(f -> "/d/f" + f).toList();
    assertThat(unreadable).isNotEmpty().hasSizeLessThan(FILES / 2);

    List<String> problems = check();

    assertThat(
            problems.stream()
                .filter(line -> line.startsWith("/d/") && line.contains("wrong checksum"))
                .map(line -> line.substring(0, line.indexOf(':'))))
        .containsExactlyInAnyOrderElementsOf(unreadable);
    assertThat(problems)
        .anyMatch(line -> line.startsWith("some records of inodes were not checked"))
        .contains("/d/f1499: inode %d has 1 names, but records 2".formatted(LAST_FILE));
  }

  @Test
  void theCheckEndsIfEvenTheHeaderIsUnreadable() {
    populate();
    rig.volume.flipBit(blockOf(Table.HEADER.key().content()));
    restart();
    assertThat(check()).isNotEmpty().allMatch(line -> line.contains("were not checked"));
  }

  @Test
  void aFailedCheckpointLeavesTheFileSystemReadableAndResumesWhenThePageReturns() {
    populate();
    long inode = FOLDER + FILES / 2;
    long block = blockOf(Table.INODES.key(inode).content());
    byte[] intact = rig.volume.block(block);
    SetAttributes.Builder chmod = SetAttributes.newBuilder().setInode(inode).setMode(0600);
    rig.await(send(FileRequest.newBuilder().setSetAttributes(chmod)));
    rig.volume.flipBit(block);

    for (int life = 0; life < 3; life++) {
      restart();
      rig.checkpoint();
      assertThat(tree.damage()).isPresent();
      assertThat(rig.outcome(make(ROOT_INODE, "new", Inode.REGULAR))).hasValue(ErrorCode.BAD_STORE);
      session = mount("rescue" + life);
      assertThat(isReadable(0)).isTrue();
      assertThat(isReadable(FILES - 1)).isTrue();
      assertThat(isReadable(FILES / 2 - 1)).as("the journal has this inode").isTrue();
    }

    rig.volume.setBlock(block, intact);
    rig.checkpoint();
    assertThat(tree.damage()).isEmpty();
    assertThat(rig.await(make(ROOT_INODE, "new", Inode.REGULAR)).getErrno()).isZero();
    restart();
    assertThat(IntStream.range(0, FILES)).allMatch(this::isReadable);
  }

  @Test
  void sessionsCannotFillTheJournalOfADamagedStore() {
    populate();
    long inode = FOLDER + FILES / 2;
    SetAttributes.Builder chmod = SetAttributes.newBuilder().setInode(inode).setMode(0600);
    rig.await(send(FileRequest.newBuilder().setSetAttributes(chmod)));
    rig.volume.flipBit(blockOf(Table.INODES.key(inode).content()));
    restart();
    rig.checkpoint();

    long refused =
        IntStream.range(0, StoreRig.JOURNAL_BLOCKS)
            .mapToObj(number -> OpenSession.newBuilder().setHost("h").setMountId("m" + number))
            .map(open -> FileRequest.newBuilder().setOpenSession(open.setBootId("b")).build())
            .filter(open -> rig.outcome(namespace.call(open)).isPresent())
            .count();

    assertThat(refused).isPositive();
    restart();
    assertThat(isReadable(0)).isTrue();
  }
}
