package io.kurve.fsprotocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Publication;
import io.kurve.fsprotocol.v1.Sessions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PublicationsTest {
  private static final FileReply STALE = FileReply.newBuilder().setErrno(116).build();

  private final Queue<FileReply> replies = new ArrayDeque<>();
  private final List<FileRequest> requests = new ArrayList<>();
  private final Publications publications =
      new Publications(
          7,
          request -> {
            requests.add(request);
            return CompletableFuture.completedFuture(replies.remove());
          });

  private static FileReply listing(long epoch, String... hosts) {
    Sessions.Builder sessions = Sessions.newBuilder().setEpoch(epoch);
    for (String host : hosts) {
      sessions.addPublications(Publication.newBuilder().setHost(host));
    }
    return FileReply.newBuilder().setSessions(sessions).build();
  }

  private void assertRefused(String host, Access access, ErrorCode code) {
    assertThatThrownBy(() -> Stages.await(publications.publish(host, access)))
        .isInstanceOfSatisfying(KurveException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  @Test
  void aFenceIsRepeatedInTheNewEpoch() {
    replies.addAll(List.of(listing(1, "a"), STALE, listing(2, "a", "b"), listing(3, "b")));
    assertThat(Stages.await(publications.unpublish(Optional.of("a"))).readOnlyByHost())
        .containsOnlyKeys("b");
    assertThat(requests.getLast().getUnpublish().getEpoch()).isEqualTo(2);
    assertThat(requests.getLast().getUnpublish().getHost()).isEqualTo("a");
  }

  @Test
  void onlyOneOfTwoRacingHostsGetsExclusiveAccess() {
    replies.addAll(List.of(listing(0), STALE, listing(1, "b")));
    assertRefused("a", new Access(false, false), ErrorCode.ATTACHED_ELSEWHERE);
  }

  @Test
  void sharedAccessJoinsOtherHosts() {
    replies.addAll(List.of(listing(1, "b"), listing(2, "a", "b")));
    assertThat(Stages.await(publications.publish("a", new Access(false, true))).readOnlyByHost())
        .containsOnlyKeys("a", "b");
  }

  @Test
  void aWriterDoesNotBecomeAReader() {
    replies.add(listing(1, "a"));
    assertRefused("a", new Access(true, true), ErrorCode.ALREADY_EXISTS);
  }
}
