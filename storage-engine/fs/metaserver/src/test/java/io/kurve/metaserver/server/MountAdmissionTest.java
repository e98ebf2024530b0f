package io.kurve.metaserver.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.MetaserverRegistry.Assignment;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.BackingVolume;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.OpenSession;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class MountAdmissionTest {
  private static final FileRequest OPEN =
      FileRequest.newBuilder().setOpenSession(OpenSession.getDefaultInstance()).build();

  private final MountAdmission admission = new MountAdmission();
  private final CompletableFuture<FileReply> reply = new CompletableFuture<>();
  private final FileMetadata files = admission.before(_ -> reply);

  @Test
  void aPauseIsConfirmedOnlyWhenNoSessionIsBeingOpened() {
    follow(State.READY, 0);
    var _ = files.call(OPEN);
    follow(State.READY, 7);
    assertThat(admission.confirmedPause()).isZero();

    reply.complete(FileReply.getDefaultInstance());

    assertThat(admission.confirmedPause()).isEqualTo(7);
  }

  @Test
  void onlyNewMountsWaitAndOnlyIfTheFileSystemStaysAreTheyAdmitted() {
    reply.complete(FileReply.getDefaultInstance());

    follow(State.READY, 7);
    assertThatThrownBy(() -> Stages.await(files.call(OPEN)))
        .isInstanceOfSatisfying(
            KurveException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.UNAVAILABLE));
    assertThat(files.call(FileRequest.getDefaultInstance())).isCompleted();
    follow(State.READY, 0);
    assertThat(files.call(OPEN)).isCompleted();
    follow(State.PURGING, 0);
    assertThat(files.call(OPEN)).isCompletedExceptionally();
  }

  private void follow(State state, long pause) {
    SharedFileSystem record =
        new SharedFileSystem(
            7,
            new UUID(1, 2),
            "files",
            1 << 30,
            Optional.empty(),
            CacheMode.THROUGH,
            new BackingVolume(new VolumeId(8), "fs/7/metadata", 64 << 20),
            Optional.empty(),
            state,
            Instant.EPOCH,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            "default",
            2,
            Ancestry.NONE);
    admission.follow(new Assignment(1, record, List.of(), pause));
  }
}
