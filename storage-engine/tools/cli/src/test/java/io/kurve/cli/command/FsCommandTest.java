package io.kurve.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.State;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Which of several deleted file systems with one name is restored. */
class FsCommandTest {

  @Test
  void restoreSkipsANewerNamesakeThatIsBeingPurged() {
    List<SharedFileSystem> namesakes =
        List.of(deleted(1, State.DELETED), deleted(2, State.DELETED), deleted(3, State.PURGING));

    assertThat(FsCommand.newestRestorable(namesakes).id()).isEqualTo(2);
  }

  @Test
  void restoreAsksForTheNewestIfAllAreBeingPurged() {
    List<SharedFileSystem> namesakes =
        List.of(deleted(1, State.PURGING), deleted(2, State.PURGING));

    assertThat(FsCommand.newestRestorable(namesakes).id()).isEqualTo(2);
  }

  private static SharedFileSystem deleted(long id, State state) {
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
