package io.kurve.metaserver.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.BackingVolume;
import io.kurve.metaserver.tree.StoreRig;
import java.time.Instant;
import java.util.Collections;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class RecordCopyTest {
  private final StoreRig rig = new StoreRig();
  private Ancestry ancestry = Ancestry.NONE;
  private final VolumeId own = rig.volume.volume().id();

  private SharedFileSystem store(VolumeId metadataVolume) {
    SharedFileSystem record =
        new SharedFileSystem(
            7,
            new UUID(1, 2),
            "files",
            1 << 20,
            Optional.empty(),
            SharedFileSystem.CacheMode.BACK,
            new BackingVolume(metadataVolume, "fs/7/metadata", 64 << 20),
            Optional.of(new BackingVolume(new VolumeId(9), "fs/7/data", 80 << 20)),
            SharedFileSystem.State.READY,
            Instant.ofEpochSecond(1000),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Pool.DEFAULT,
            SharedFileSystem.NEWEST_FORMAT,
            ancestry,
            Optional.empty(),
            /* earlyReplies= */ true);
    rig.open().updateRecord(RecordCopy.of(record));
    rig.settle();
    return record;
  }

  @Test
  void theRecordIsReadFromItsVolumeWithoutAWrite() {
    SharedFileSystem record = store(own);
    int writes = rig.volume.writes();

    assertThat(rig.await(RecordCopy.read(rig.volume))).isEqualTo(record);
    assertThat(rig.volume.writes()).isEqualTo(writes);
  }

  @Test
  void aBlankVolumeAndOtherDataAreRefused() {
    assertThat(rig.outcome(RecordCopy.read(rig.volume))).hasValue(ErrorCode.INVALID_ARGUMENT);
    rig.volume.flipBit(0);
    assertThat(rig.outcome(RecordCopy.read(rig.volume))).hasValue(ErrorCode.INVALID_ARGUMENT);
  }

  @Test
  void aCopyOfAMetadataVolumeIsRefused() {
    store(new VolumeId(own.value() + 1));
    assertThat(rig.outcome(RecordCopy.read(rig.volume))).hasValue(ErrorCode.INVALID_ARGUMENT);
  }

  @Test
  void aLongHistoryOfRollbacksFitsAndKeepsItsEnds() {
    long first = 1L << 40;
    ancestry =
        new Ancestry(
            true,
            Optional.of("x".repeat(127)),
            Collections.nCopies(
                20,
                new Ancestry.Ancestor(new ClusterId(new UUID(-1, -1)), new UUID(-1, -1), first)),
            true,
            LongStream.rangeClosed(first, first + 5000).boxed().toList());
    store(own);

    Ancestry read = rig.await(RecordCopy.read(rig.volume)).ancestry();
    assertThat(read.formerIds()).startsWith(first).endsWith(first + 5000);
    assertThat(read.ancestors()).isEqualTo(ancestry.ancestors());
  }
}
