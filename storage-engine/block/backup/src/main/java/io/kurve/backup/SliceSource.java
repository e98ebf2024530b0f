package io.kurve.backup;

import static io.kurve.core.failure.Stages.await;

import io.kurve.backup.spi.Progress;
import io.kurve.backup.spi.Slices;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.unit.Geometry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The slices of a file system's snapshot as the source of a backup; see {@link SliceIndex}. */
final class SliceSource implements BackupSource {
  private final Repository repository;
  private final SnapshotSource metadata;
  private final Slices slices;
  private final Optional<EncryptionKey> key;
  private final Progress progress;
  private @Nullable List<Slices.Slice> used;

  /** That of the changes that were returned last, which are the ones that get uploaded. */
  private SliceIndex index = SliceIndex.empty();

  SliceSource(
      Repository repository,
      SnapshotSource metadata,
      Slices slices,
      Optional<EncryptionKey> key,
      Progress progress) {
    this.repository = repository;
    this.metadata = metadata;
    this.slices = slices;
    this.key = key;
    this.progress = progress;
  }

  @Override
  public Description.Source source() {
    return metadata.source();
  }

  @Override
  public Description.Shape shape() {
    return new Description.Shape(
        SliceIndex.SIZE_BYTES, Geometry.BLOCK_BYTES, false, Optional.empty());
  }

  /** The parent's snapshot need not exist, because the parent lists its slices. */
  @Override
  public Predicate<Description> parentFilter() {
    return other ->
        other.shape().equals(shape()) && other.source().cluster().equals(source().cluster());
  }

  @Override
  public Changes all() {
    return changes(Optional.empty(), SliceIndex.empty())
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.NO_SPACE,
                "a backup holds at most 1023 TiB of a file system's data",
                "copy the file system's prefix with the tools of the S3 server"));
  }

  @Override
  public Optional<Changes> since(Manifest parent) {
    Backup earlier = parent.toBackup();
    SliceIndex.Reader reader = new SliceIndex.Reader(earlier.name());
    String holder = repository.newId(Stream.empty()).value();
    SliceIndex ofParent;
    try (Download download =
        new Download(repository, Selection.of(earlier), key, holder, progress)) {
      download.readFirstTebibyte(reader);
      ofParent = reader.index();
    } catch (KurveException failure) {
      if (failure.code() != ErrorCode.NOT_FOUND && !Decoder.isUnreadable(failure)) {
        throw failure;
      }
      progress.warn(
          "the new backup does not build on backup %s: %s"
              .formatted(earlier.name(), failure.text()));
      return Optional.empty();
    }
    return changes(Optional.of(parent), ofParent);
  }

  private Optional<Changes> changes(Optional<Manifest> parent, SliceIndex earlier) {
    if (used == null) {
      used = metadata.withReader(repository.newId(Stream.empty()), slices::usedBy);
    }
    return earlier
        .with(used)
        .map(next -> {
          index = next;
          return new Changes(parent, next.changesSince(earlier));
        });
  }

  /** The offsets follow from the parent. */
  @Override
  public boolean canResume(Description interrupted, Changes changes) {
    return interrupted.parent().equals(changes.parent().map(parent -> parent.description().id()));
  }

  @Override
  public Manifest read(BackupId run, Changes changes, Function<PackReader, Manifest> upload) {
    return upload.apply(this::readPack);
  }

  private byte[] readPack(Place segment, BlockSpan span, BitSet blocks) {
    byte[] data = new byte[span.bytes(blocks)];
    List<Runnable> reads = new ArrayList<>();
    int position = 0;
    int block = span.first();
    while (block < span.end()) {
      int end = Math.min(blocks.nextClearBit(block), span.end());
      int length = (end - block) * Geometry.BLOCK_BYTES;
      long offset = segment.offset() + (long) block * Geometry.BLOCK_BYTES;
      ByteBuffer target = ByteBuffer.wrap(data).slice(position, length);
      index.copyTo(offset, target);
      index
          .within(offset, offset + length)
          .forEach(entry -> reads.add(() -> copy(entry, offset, target)));
      position += length;
      block = span.next(blocks, end);
    }
    repository.workers().forEach(reads, Runnable::run);
    return data;
  }

  private void copy(SliceIndex.Entry entry, long offset, ByteBuffer target) {
    long from = Math.max(offset, entry.offset());
    int length = Math.toIntExact(Math.min(offset + target.capacity(), entry.end()) - from);
    ByteBuffer content;
    try {
      content = await(slices.get(entry.slice(), Math.toIntExact(from - entry.offset()), length));
    } catch (KurveException failure) {
      throw failure.code() == ErrorCode.NOT_FOUND ? missing(entry) : failure;
    }
    target.put(Math.toIntExact(from - offset), content, content.position(), length);
  }

  private static KurveException missing(SliceIndex.Entry entry) {
    return new KurveException(
        ErrorCode.DATA_LOST,
        "object %016x-%016x of the file system is missing"
            .formatted(entry.slice().id(), entry.slice().token()),
        "check that the snapshot still exists; `kurve fs check` names the damaged files");
  }
}
