package io.kurve.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.cli.output.Console;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.State;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Which of several deleted file systems with one name is restored. */
class FsCommandTest {

  @Test
  void restoreSkipsANewerNamesakeThatIsBeingPurged() {
    List<SharedFileSystem> namesakes =
        List.of(
            fileSystem(1, State.DELETED),
            fileSystem(2, State.DELETED),
            fileSystem(3, State.PURGING));

    assertThat(FsCommand.newestRestorable(namesakes).id()).isEqualTo(2);
  }

  @Test
  void restoreAsksForTheNewestIfAllAreBeingPurged() {
    List<SharedFileSystem> namesakes =
        List.of(fileSystem(1, State.PURGING), fileSystem(2, State.PURGING));

    assertThat(FsCommand.newestRestorable(namesakes).id()).isEqualTo(2);
  }

  @Test
  void aCreationWaitsForTheFirstMetaserverOnlyOnKubernetes() {
    assertThat(createAtTheThirdAttempt(true).state()).isEqualTo(State.READY);
    assertThatThrownBy(() -> createAtTheThirdAttempt(false))
        .hasMessageContaining("files waits for a metaserver");
  }

  private static SharedFileSystem createAtTheThirdAttempt(boolean onKubernetes) {
    FileSystems mds =
        (FileSystems)
            Proxy.newProxyInstance(
                FileSystems.class.getClassLoader(),
                new Class<?>[] {FileSystems.class},
                (_, _, _) ->
                    CompletableFuture.completedStage(List.of(fileSystem(1, State.CREATING))));
    PrintStream nowhere = new PrintStream(OutputStream.nullOutputStream());
    AtomicInteger attempts = new AtomicInteger();
    return new FileSystemCreation(mds, new Console(nowhere, nowhere), onKubernetes)
        .await(
            "files",
            _ ->
                attempts.incrementAndGet() < 3
                    ? CompletableFuture.failedStage(
                        new KurveException(ErrorCode.UNAVAILABLE, "waiting", "wait"))
                    : CompletableFuture.completedStage(fileSystem(1, State.READY)));
  }

  private static SharedFileSystem fileSystem(long id, State state) {
    return new SharedFileSystem(
        id,
        new UUID(0, id),
        "files",
        1L << 30,
        Optional.empty(),
        SharedFileSystem.CacheMode.THROUGH,
        new SharedFileSystem.BackingVolume(new VolumeId(id), "metadata", 64 << 20),
        Optional.empty(),
        state,
        Instant.EPOCH,
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }
}
