package io.kurve.metaserver.records;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.kurve.core.metadata.MetaserverRegistry.PinOrder;
import io.kurve.core.metadata.MetaserverRegistry.PinOrder.Step;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.fsprotocol.LeaseBudget;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.v1.DeadSlice;
import io.kurve.metaserver.records.v1.EpochRecord;
import io.kurve.metaserver.records.v1.OwnerRecord;
import io.kurve.metaserver.records.v1.SessionRecord;
import io.kurve.metaserver.records.v1.SlotRecord;
import io.kurve.metaserver.records.v1.SweepRecord;
import io.kurve.metaserver.store.MemoryStore;
import io.kurve.testkit.golden.GoldenFile;
import io.kurve.testkit.time.ManualEventLoop;
import io.kurve.testkit.time.SeededRandom;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/**
 * A namespace with a record in each table. The file lists: key length u16, value length u16, key,
 * value.
 */
final class RecordsGoldenTest {
  private static final GoldenFile GOLDEN =
      new GoldenFile(RecordsGoldenTest.class, "namespace-records-v1.hex");
  private static final GoldenFile CLONE =
      new GoldenFile(RecordsGoldenTest.class, "clone-records-v2.hex");
  private static final GoldenFile ACLS =
      new GoldenFile(RecordsGoldenTest.class, "acl-records-v2.hex");

  /** user::rwx, user:1001:r--, group::---, mask::r-x, other::--- */
  private static final ByteString ACL =
      ByteString.fromHex(
          "0200000001000700ffffffff02000400e903000004000000ffffffff10000500ffffffff20000000ffffffff");

  private final ManualEventLoop loop = new ManualEventLoop();
  private final MemoryStore store = new MemoryStore(loop);
  private final Namespace namespace =
      new Namespace(
          store,
          loop,
          InstantSource.fixed(Instant.ofEpochSecond(1000, 5)),
          new SeededRandom(1),
          1 << 30,
          SharedFileSystem.CacheMode.THROUGH,
          new LeaseBudget(10_000));
  private long sequence;

  @Test
  void theRecordsAreWrittenAsBefore() throws TextFormat.ParseException {
    call(0, "publish { publication { host: 'a' } }");
    call(0, "publish { publication { host: 'b' read_only: true } epoch: 1 }");
    call(0, "open_session { host: 'a' boot_id: 'boot' mount_id: 'm' }");
    call(0, "open_session { host: 'b' boot_id: 'boot' mount_id: 'n' }");
    long token = call(1, "allocate_slice_ids {}").getSliceIds().getToken();
    for (String request :
        List.of(
            "make { parent: 1 name: 'd' mode: 040755 }",
            "make { parent: 2 name: 'f' mode: 0100644 uid: 3 gid: 4 }",
            "make { parent: 1 name: 's' mode: 0120777 symlink_target: 'd/f' }",
            "make { parent: 1 name: 'c' mode: 020600 device: 259 }",
            "link { inode: 3 parent: 1 name: 'g' }",
            "set_xattr { inode: 3 name: 'user.a' value: 'b' }",
            "reserve_credit { bytes: 8192 }",
            commit(4096, token, 10),
            commit(4097, token, 20),
            commit(4098, token, 5),
            "renew { settled_below: 4099 }",
            "remove { parent: 1 name: 'c' }",
            "lock { inode: 3 owner: 7 exclusive: true first: 1 last: 2 pid: 9 }")) {
      call(1, request);
    }
    await(
        namespace.transact(records -> {
          records.put(
              Table.SWEEP.key(),
              SweepRecord.newBuilder()
                  .setBeganAtSeconds(900)
                  .setRunning(true)
                  .setAfter(SliceId.newBuilder().setId(4096))
                  .build());
          records.put(
              Table.OWNER.key(),
              OwnerRecord.newBuilder()
                  .addTokens(OwnerRecord.Token.newBuilder().setStart(1).setCount(2))
                  .build());
          return records.header().setSweepWanted(true);
        }));

    GOLDEN.assertWrites(image());
  }

  private byte[] image() {
    ByteArrayOutputStream image = new ByteArrayOutputStream();
    store
        .entries()
        .forEach((key, value) -> {
          image.writeBytes(
              ByteBuffer.allocate(4)
                  .putChar((char) key.length)
                  .putChar((char) value.length)
                  .array());
          image.writeBytes(key);
          image.writeBytes(value);
        });
    return image.toByteArray();
  }

  @Test
  void theFieldsOfAnAbsenceAreStable() {
    new GoldenFile(RecordsGoldenTest.class, "session-absence-v1.hex")
        .assertWrites(
            SessionRecord.newBuilder().setAbsent(true).setReturnedAt(300).build().toByteArray());
  }

  @Test
  void theMarkOfASessionWithLeasesIsStable() {
    new GoldenFile(RecordsGoldenTest.class, "session-leases-v3.hex")
        .assertWrites(SessionRecord.newBuilder().setUsesLeases(true).build().toByteArray());
  }

  @Test
  void theRecordsOfAnEpochAreStable() {
    EpochRecord epoch =
        EpochRecord.newBuilder()
            .setEpoch(1)
            .setKey(ByteString.copyFromUtf8("k"))
            .setUuid("u")
            .build();
    SessionRecord session = SessionRecord.newBuilder().setTailEpoch(2).setTailCut(3).build();
    new GoldenFile(RecordsGoldenTest.class, "epoch-records-v3.hex")
        .assertWrites(
            Table.EPOCH
                .key()
                .content()
                .concat(epoch.toByteString())
                .concat(session.toByteString())
                .toByteArray());
  }

  private void load(GoldenFile file) {
    await(
        store.run(transaction -> {
          for (ByteBuffer image = ByteBuffer.wrap(file.read()); image.hasRemaining(); ) {
            byte[] key = new byte[image.getChar()];
            byte[] value = new byte[image.getChar()];
            image.get(key).get(value);
            transaction.put(key, value);
          }
          return true;
        }));
  }

  @Test
  void theRecordsOfACloneWithPinsAreWrittenAsBefore() throws TextFormat.ParseException {
    await(namespace.inherit(new UUID(1, 2), List.of("cluster/parent/")));
    call(0, "features: ANCESTORS open_session { host: 'a' boot_id: 'boot' mount_id: 'm' }");
    long token = call(1, "features: ANCESTORS allocate_slice_ids {}").getSliceIds().getToken();
    call(1, "features: ANCESTORS make { parent: 1 name: 'd' mode: 040755 }");
    call(1, "features: ANCESTORS make { parent: 2 name: 'f' mode: 0100644 }");
    obey(7, Step.OPEN);
    call(1, "features: ANCESTORS " + commit(4096, token, 10));
    call(1, "features: ANCESTORS " + commit(4097, token, 10));
    obey(7, Step.CLOSE);
    obey(8, Step.OPEN);
    obey(8, Step.RELEASE);
    await(
        namespace.transact(records ->
            new Pins(records).holdNeeded(records.all(Table.DOOMED, DeadSlice.parser()))));

    new GoldenFile(RecordsGoldenTest.class, "counted-clone-records-v2.hex").assertWrites(image());
    await(namespace.transact(records -> records.header().clearReadingSessions()));
    CLONE.assertWrites(image());
  }

  @Test
  void aRequestThatAnEarlierReleaseHasServedCountsAsAChangeOfAClone()
      throws TextFormat.ParseException {
    new GoldenFile(RecordsGoldenTest.class, "reading-slot-v2.hex")
        .assertWrites(SlotRecord.newBuilder().setKeptFiles(true).build().toByteArray());
    load(CLONE);
    await(namespace.transact(records -> records.header().setReadingSessions(0)));

    call(1, "close_session {}");

    assertThat(await(namespace.isUnchangedClone())).isFalse();
  }

  @Test
  void theRecordsOfAclsAndUnnamedFilesAreWrittenAsBefore() throws TextFormat.ParseException {
    await(namespace.upgrade(2));
    call(0, "features: ACLS open_session { host: 'a' boot_id: 'boot' mount_id: 'm' }");
    call(
        1,
        "features: ACLS set_xattr { inode: 1 name: 'system.posix_acl_default' value: '%s' }"
            .formatted(TextFormat.escapeBytes(ACL)));
    call(1, "features: ACLS make { parent: 1 mode: 0100700 unmasked_mode: 0777 unnamed: true }");

    ACLS.assertWrites(image());
  }

  @Test
  void theGoldenUnnamedFileKeepsItsAclAndCanBeLinked() throws TextFormat.ParseException {
    load(ACLS);
    sequence = 100;

    call(1, "features: ACLS link { inode: 2 parent: 1 name: 'f' }");
    assertThat(
            call(1, "features: ACLS get_xattr { inode: 2 name: 'system.posix_acl_access' }")
                .getValue())
        .isEqualTo(ACL);
  }

  private void obey(long pin, Step step) {
    await(
        namespace.transact(records -> {
          new Pins(records).obey(new PinOrder(pin, step));
          return true;
        }));
  }

  @Test
  void theGoldenCloneKeepsItsPinsAndAncestors() throws TextFormat.ParseException {
    load(CLONE);

    Set<Long> kept = await(namespace.transact(records -> new Pins(records).kept()));
    assertThat(kept).containsExactly(7L);
    List<DeadSlice> held =
        await(namespace.transact(records -> records.all(Table.HELD, DeadSlice.parser())));
    assertThat(held).map(DeadSlice::getId).containsExactly(4096L);
    assertThat(call(0, "list_ancestors {}").getAncestors().getAncestors(0).getFolder())
        .isEqualTo("cluster/parent/");
  }

  @Test
  void theGoldenRecordsAreServed() throws TextFormat.ParseException {
    load(GOLDEN);

    assertThat(store.entries().keySet().stream().map(key -> key[0]).distinct())
        .as("the tables")
        .hasSize(19);
    assertThat(call(1, "lookup { parent: 2 name: 'f' }").getAttributes().getLinks()).isEqualTo(2);
    assertThat(
            call(1, "read_directory { inode: 1 after_cookie: 2 limit: 9 }")
                .getDirectory()
                .getEntriesList())
        .map(entry -> entry.getName().toStringUtf8())
        .containsExactly("d", "s", "g");
    assertThat(call(1, "read_link { inode: 4 }").getValue().toStringUtf8()).isEqualTo("d/f");
    assertThat(call(1, "get_xattr { inode: 3 name: 'user.a' }").getValue().toStringUtf8())
        .isEqualTo("b");
    assertThat(call(1, "read_map { inode: 3 }").getMap().getExtentsList())
        .map(extent -> extent.getSlice() + " " + extent.getLength())
        .containsExactly("4098 5", "4097 15");
    assertThat(call(1, "test_lock { inode: 3 last: 9 }").getConflict().getPid()).isEqualTo(9);
    assertThat(call(2, "get_usage {}").getUsage().getInodes()).isEqualTo(5);
  }

  private static String commit(long id, long token, int length) {
    return """
    commit { inode: 3 writer { session: 1 entry: 2 }
      slice { id { id: %d token: %s } length: %d checksums: 7 }
      extents { slice: %d length: %d } }
    """
        .formatted(id, Long.toUnsignedString(token), length, id, length);
  }

  private FileReply call(long session, String operation) throws TextFormat.ParseException {
    FileRequest.Builder request =
        TextFormat.parse(operation, FileRequest.class).toBuilder().setSession(session);
    request.getSlotBuilder().setSequence(++sequence);
    FileReply reply = await(namespace.call(request.build()));
    assertThat(reply.getErrno()).as(operation).isZero();
    return reply;
  }

  private <T> T await(CompletionStage<T> stage) {
    CompletableFuture<T> future = stage.toCompletableFuture();
    loop.runUntilIdle();
    return future.resultNow();
  }
}
