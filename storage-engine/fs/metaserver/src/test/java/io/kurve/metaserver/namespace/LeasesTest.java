package io.kurve.metaserver.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.fsprotocol.v1.Attributes;
import io.kurve.fsprotocol.v1.DirectoryEntry;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.metaserver.records.Inode;
import io.kurve.testkit.time.ManualEventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class LeasesTest {
  private static final long READER = 1;
  private static final long WRITER = 2;
  private static final long FOLDER = 10;
  private static final long FILE = 11;
  private static final long OTHER = 12;
  private static final Duration MARGIN = Duration.ofMillis(10);
  private static final FileReply FOUND =
      FileReply.newBuilder().setAttributes(file(FILE, 1)).build();

  private final ManualEventLoop loop = new ManualEventLoop();

  /** One for each request that has reached the namespace. */
  private final List<CompletableFuture<FileReply>> replies = new ArrayList<>();

  private final Leases leases =
      new Leases(
          _ -> {
            replies.add(new CompletableFuture<>());
            return replies.getLast();
          },
          loop);

  private static Attributes file(long inode, int links) {
    return Attributes.newBuilder().setInode(inode).setMode(Inode.REGULAR).setLinks(links).build();
  }

  private CompletableFuture<FileReply> send(long session, Consumer<FileRequest.Builder> operation) {
    FileRequest.Builder request = FileRequest.newBuilder().setSession(session);
    operation.accept(request);
    return leases.call(request.build()).toCompletableFuture();
  }

  private CompletableFuture<FileReply> startLookup(long session) {
    return send(
        session, request -> request.setWantsLease(true).getLookupBuilder().setParent(FOLDER));
  }

  private boolean getsLease(long session) {
    CompletableFuture<FileReply> reply = startLookup(session);
    replies.getLast().complete(FOUND);
    return reply.join().getLeaseMillis() > 0;
  }

  private boolean waits(long session, Consumer<FileRequest.Builder> change) {
    int before = replies.size();
    var _ = send(session, change);
    return replies.size() == before;
  }

  private static void remove(FileRequest.Builder request) {
    request.getRemoveBuilder().setParent(FOLDER);
  }

  static Stream<Consumer<FileRequest.Builder>> changes() {
    return Stream.of(
        LeasesTest::remove,
        request -> request.getMakeBuilder().setParent(FOLDER),
        request -> request.getLinkBuilder().setParent(OTHER).setInode(FILE),
        request -> request.getLinkBuilder().setParent(FOLDER).setInode(OTHER),
        request -> request.getRenameBuilder().setParent(FOLDER).setNewParent(OTHER),
        request -> request.getRenameBuilder().setParent(OTHER).setNewParent(FOLDER),
        request -> request.getSetAttributesBuilder().setInode(FILE),
        request -> request.getSetXattrBuilder().setInode(FILE),
        request -> request.getRemoveXattrBuilder().setInode(FILE),
        request -> request.getFallocateBuilder().setInode(FILE),
        request -> request.getCommitBuilder().setInode(FILE),
        request -> request.getBatchBuilder().addStepsBuilder().getCommitBuilder().setInode(FILE),
        request -> request.getAppendBuilder().setInode(FILE));
  }

  @ParameterizedTest
  @MethodSource("changes")
  void f34AChangeWaitsUntilTheLeaseOfAnotherSessionHasEnded(Consumer<FileRequest.Builder> change) {
    assertThat(getsLease(READER)).isTrue();
    assertThat(waits(WRITER, change)).isTrue();
    loop.advance(Leases.TERM);
    assertThat(replies).hasSize(1);
    loop.advance(MARGIN);
    assertThat(replies).hasSize(2);
  }

  @Test
  void aChangeWaitsNeitherForItsOwnSessionNorForOtherInodes() {
    assertThat(getsLease(READER)).isTrue();
    assertThat(waits(READER, LeasesTest::remove)).isFalse();
    assertThat(waits(WRITER, request -> request.getRemoveBuilder().setParent(OTHER))).isFalse();
    assertThat(getsLease(READER)).isTrue();
  }

  @Test
  void f34ASessionsOwnLeaseDoesNotHideAnEarlierOneOfAnother() {
    assertThat(getsLease(READER)).isTrue();
    assertThat(getsLease(WRITER)).isTrue();
    assertThat(getsLease(WRITER)).isTrue();
    assertThat(waits(WRITER, LeasesTest::remove)).isTrue();
  }

  @Test
  void f34NoLeaseIsGrantedDuringOrSoonAfterAChange() {
    CompletableFuture<FileReply> overlapping = startLookup(READER);
    assertThat(waits(WRITER, LeasesTest::remove)).isFalse();
    assertThat(getsLease(READER)).isFalse();
    replies.get(1).complete(FileReply.getDefaultInstance());
    assertThat(getsLease(READER)).isFalse();

    loop.advance(Leases.QUIET);
    assertThat(getsLease(READER)).isTrue();
    replies.getFirst().complete(FOUND);
    assertThat(overlapping.join().getLeaseMillis()).isZero();
  }

  @Test
  void leasesPauseAfterAChangeHasWaited() {
    assertThat(getsLease(READER)).isTrue();
    assertThat(waits(WRITER, LeasesTest::remove)).isTrue();
    loop.advance(Leases.TERM.plus(MARGIN));
    replies.getLast().complete(FileReply.getDefaultInstance());
    loop.advance(Leases.QUIET);
    assertThat(getsLease(READER)).isFalse();
    loop.advance(Leases.PAUSE);
    assertThat(getsLease(READER)).isTrue();
  }

  @Test
  void f34AListingLeasesOnlyQuietFilesWithOneName() {
    assertThat(waits(WRITER, request -> request.getCommitBuilder().setInode(OTHER))).isFalse();
    CompletableFuture<FileReply> listed =
        send(
            READER,
            request -> request.setWantsLease(true).getReadDirectoryBuilder().setInode(FOLDER));
    FileReply.Builder page = FileReply.newBuilder();
    long cookie = Inode.PARENT_COOKIE;
    for (Attributes entry : List.of(file(1, 1), file(FILE, 1), file(OTHER, 1), file(13, 2))) {
      page.getDirectoryBuilder().addEntriesBuilder().setCookie(cookie++).setAttributes(entry);
    }
    replies.getLast().complete(page.build());

    assertThat(listed.join().getDirectory().getEntriesList())
        .extracting(DirectoryEntry::getLeased)
        .containsExactly(false, true, false, false);
    assertThat(waits(WRITER, request -> request.getCommitBuilder().setInode(FILE))).isTrue();
  }

  @Test
  void f21AnOlderMountGetsNoLease() {
    CompletableFuture<FileReply> reply =
        send(READER, request -> request.getLookupBuilder().setParent(FOLDER));
    replies.getLast().complete(FOUND);
    assertThat(reply.join()).isEqualTo(FOUND);
    assertThat(waits(WRITER, LeasesTest::remove)).isFalse();
  }

  @Test
  void f34AHandOverWaitsForTheLeases() {
    assertThat(getsLease(READER)).isTrue();
    CompletableFuture<Void> closed = leases.close().toCompletableFuture();
    assertThat(getsLease(READER)).isFalse();
    loop.advance(Leases.TERM);
    assertThat(closed).isNotDone();
    loop.advance(MARGIN);
    assertThat(closed).isDone();
  }
}
