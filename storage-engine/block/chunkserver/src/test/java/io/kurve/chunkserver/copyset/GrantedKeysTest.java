package io.kurve.chunkserver.copyset;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.chunkserver.copyset.Command.PurgeVolume;
import io.kurve.chunkserver.copyset.Command.SetGrant;
import io.kurve.chunkserver.copyset.CommandCodec.BadCommand;
import io.kurve.chunkserver.copyset.ControlCodec.ChunkListSeal;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.MdsTerm;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ChunkserverCommands.Grant;
import io.kurve.core.metadata.CopysetContents.Admission;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import io.kurve.testkit.golden.GoldenFile;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A copyset keeps the wrapped keys of its grants for a recovery of the metadata. */
class GrantedKeysTest {
  private static final MdsTerm TERM = new MdsTerm(3);
  private static final VolumeId VOLUME = new VolumeId(20);

  private final ControlState control = new ControlState();

  @Test
  void goldenFileOfAGrantWithAKey() throws BadCommand {
    GoldenFile golden = new GoldenFile(getClass(), "command-grant-v4.hex");
    SetGrant grant = grant(VOLUME, 7, key(1));

    golden.assertWrites(Bytes.copyOf(CommandCodec.encode(grant)).toArray());
    assertThat(CommandCodec.decode(ByteBuffer.wrap(golden.read()))).isEqualTo(grant);
  }

  @Test
  void goldenFileOfAControlStateWithKeys() {
    GoldenFile golden = new GoldenFile(getClass(), "copyset-control-v5.hex");
    control.applied(grant(VOLUME, 7, key(1)));
    control.applied(grant(new VolumeId(21), 8, Optional.empty()));

    golden.assertWrites(encoded().toArray());
    assertThat(decode(Bytes.copyOf(golden.read())).admissions()).isEqualTo(control.admissions());
  }

  @Test
  void ruleS13ACheckpointHasTheNewestKeyThatWasGranted() {
    control.applied(grant(VOLUME, 7, key(1)));
    control.applied(grant(VOLUME, 8, key(2)));
    control.applied(grant(VOLUME, 8, key(1)));
    // A recovery fences volumes of which the metadata has no record, and so no key.
    control.applied(grant(VOLUME, 9, Optional.empty()));

    assertThat(decode(encoded()).admissions()).extracting(Admission::key).containsExactly(key(2));
  }

  @Test
  void aCheckpointWithKeysKeepsTheKindOfExtents() {
    control.applied(grant(VOLUME, 7, key(1)));
    assertThat(decode(encoded()).layers().isDense()).isFalse();

    control.layers().useDenseExtents(9);

    assertThat(decode(encoded()).layers().isDense()).isTrue();
  }

  @Test
  void aPurgeRemovesTheKey() {
    control.applied(grant(VOLUME, 7, key(1)));

    control.applied(new PurgeVolume(TERM, VOLUME, 8));

    assertThat(decode(encoded()).admissions()).isEmpty();
  }

  private static Optional<WrappedKey> key(int version) {
    return Optional.of(
        new WrappedKey(
            new MasterKeyName("default"), version, new UUID(3, 4), Bytes.ofText("sealed")));
  }

  private static SetGrant grant(VolumeId volume, long revision, Optional<WrappedKey> key) {
    Lineage lineage = new Lineage(volume, 1, List.of(), Optional.empty());
    return new SetGrant(
        TERM,
        revision,
        new Grant(volume, revision, Set.of(new AttachmentId(5)), false, Optional.of(lineage), key));
  }

  private Bytes encoded() {
    return ControlCodec.encode(control, ChunkListSeal.of(List.of()), new long[0]);
  }

  private static ControlState decode(Bytes bytes) {
    return ControlCodec.decode(bytes, List.of(), address -> address).control();
  }
}
