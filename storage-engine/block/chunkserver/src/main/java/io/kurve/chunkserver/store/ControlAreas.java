package io.kurve.chunkserver.store;

import io.kurve.chunkserver.store.ControlFrames.BadFrame;
import io.kurve.chunkserver.store.ControlFrames.Header;
import io.kurve.chunkserver.store.ControlFrames.Kind;
import io.kurve.core.disk.Disk;
import io.kurve.core.disk.Region;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ClusterFormat;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Queue;

/**
 * The checkpoints in the two control areas.
 *
 * <pre>
 *   area 0   | image 7 | delta 8 | delta 9 |  ...      deltas only in format 2
 *   area 1   | image 10 | delta 11 |  ...              a new image goes to the other area
 * </pre>
 *
 * <p>No checkpoint overwrites anything that the checkpoint before it needs.
 *
 * <p>Which one may be used at a start: the newest valid one, if its sequence is not below the one
 * that the superblock names. A checkpoint n + 1 beside a superblock of n is whole, so its data was
 * synced before it, and the WAL was not trimmed yet: both n and n + 1 would be right. Checkpoint n
 * - 1 is never right: slots that it holds may belong to others by now, and the WAL after it is
 * gone. So a torn newest checkpoint costs nothing, and a rotten one is found out.
 *
 * <p>Not safe for use by several threads.
 */
final class ControlAreas {
  static final int AREAS = 2;

  /** A start copies the changed control states once for each delta. */
  static final int MOST_DELTAS = 63;

  /** A delta is built on the heap. */
  private static final long MOST_DELTA_BYTES = 32 << 20;

  private final Disk disk;
  private final StoreLayout layout;
  private final ControlFrames frames;

  /**
   * The newest checkpoint of an area.
   *
   * @param deltas that follow the area's image
   * @param deltaBytes that the deltas take
   * @param end the offset at which the next delta would start
   */
  record Stored(int area, ControlImage image, int deltas, long deltaBytes, long end) {}

  ControlAreas(Disk disk, StoreLayout layout, StoreId store) {
    this.disk = disk;
    this.layout = layout;
    this.frames = new ControlFrames(disk, store);
  }

  /** The longest payload that fits. */
  long capacityBytes() {
    return layout.controlArea(0).lengthBytes() - Page.BYTES;
  }

  /** Writes a complete image. Durable on return. */
  Stored write(int area, ControlImage image) throws IOException {
    long offset = layout.controlArea(area).offset();
    Header header = frames.write(offset, Kind.IMAGE, image, image.entries());
    return new Stored(area, image, 0, 0, offset + header.frameBytes());
  }

  /**
   * Writes the checkpoint that follows the newest one. Durable on return.
   *
   * @param format the store's; software that knows only the first format reads no deltas
   */
  Stored writeNext(Stored newest, ControlImage image, int format) throws IOException {
    Optional<List<byte[]>> delta = hasDeltas(format) ? delta(newest, image) : Optional.empty();
    if (delta.isEmpty()) {
      return write(otherArea(newest), image);
    }
    long bytes = frames.write(newest.end(), Kind.DELTA, image, delta.get().iterator()).frameBytes();
    return new Stored(
        newest.area(),
        image,
        newest.deltas() + 1,
        newest.deltaBytes() + bytes,
        newest.end() + bytes);
  }

  /** Empty when an image is due: deltas never take more than the image that would replace them. */
  private Optional<List<byte[]>> delta(Stored newest, ControlImage image) {
    long pages =
        Math.min(image.payloadBytes() - newest.deltaBytes(), spaceAfter(newest)) / Page.BYTES;
    return newest.deltas() >= MOST_DELTAS || pages < 2
        ? Optional.empty()
        : ControlDelta.between(
            newest.image(), image, Math.min((pages - 1) * Page.BYTES, MOST_DELTA_BYTES));
  }

  /** So that a checkpoint that this start has passed over can't come back as the newest one. */
  void eraseAllBut(Stored chosen, int format) throws IOException {
    frames.erase(layout.controlArea(otherArea(chosen)).offset());
    if (hasDeltas(format) && spaceAfter(chosen) > 0) {
      frames.erase(chosen.end());
    }
  }

  private static boolean hasDeltas(int format) {
    return format > ClusterFormat.FIRST;
  }

  private static int otherArea(Stored stored) {
    return 1 - stored.area();
  }

  private long spaceAfter(Stored stored) {
    return layout.controlArea(stored.area()).end() - stored.end();
  }

  /** Why the area's image can't be used; empty if it can, or if a start has erased it. */
  Optional<String> damage(int area) {
    try {
      Stored _ = read(area);
      return Optional.empty();
    } catch (BadFrame bad) {
      return bad.isEmpty() ? Optional.empty() : Optional.of(bad.why());
    }
  }

  /**
   * The checkpoint that a start goes by. The older area is read only if the newer one fails.
   *
   * @param durableSequence the superblock's
   * @throws KurveException {@link ErrorCode#BAD_STORE} when there is none that may be used
   */
  Stored choose(long durableSequence) {
    String[] reasons = new String[AREAS];
    int newer = imageSequence(1) > imageSequence(0) ? 1 : 0;
    for (int area : List.of(newer, 1 - newer)) {
      try {
        Stored stored = read(area);
        if (stored.image().sequence() >= durableSequence) {
          return stored;
        }
        reasons[area] = "it has checkpoint " + stored.image().sequence();
      } catch (BadFrame bad) {
        reasons[area] = bad.why();
      }
    }
    throw new KurveException(
        ErrorCode.BAD_STORE,
        "%s: checkpoint %d is damaged (area 0: %s; area 1: %s)"
            .formatted(disk.name(), durableSequence, reasons[0], reasons[1]),
        KurveException.GO_ON_WITHOUT_IT);
  }

  /** Zero if the area has no image; reading the area tells why. */
  private long imageSequence(int area) {
    try {
      return imageHeader(area).sequence();
    } catch (BadFrame bad) {
      return 0;
    }
  }

  private Header imageHeader(int area) throws BadFrame {
    Region region = layout.controlArea(area);
    return frames.readHeader(region.offset(), region.end(), Kind.IMAGE);
  }

  private Stored read(int area) throws BadFrame {
    Region region = layout.controlArea(area);
    Header last = imageHeader(area);
    long imageEnd = region.offset() + last.frameBytes();
    long end = imageEnd;
    int deltas = 0;
    try {
      ControlLoader loader = new ControlLoader();
      loader.addImage(frames.readEntries(region.offset(), last));
      Optional<Delta> next = readDelta(end, region.end(), last.sequence() + 1);
      while (next.isPresent()) {
        loader.addDelta(next.get().entries());
        last = next.get().header();
        end += last.frameBytes();
        deltas++;
        next = readDelta(end, region.end(), last.sequence() + 1);
      }
      ControlImage image =
          new ControlImage(last.sequence(), last.storeGeneration(), loader.finish());
      return new Stored(area, image, deltas, end - imageEnd, end);
    } catch (IllegalArgumentException e) {
      throw new BadFrame("its payload can't be decoded: " + e.getMessage());
    }
  }

  private record Delta(Header header, Queue<byte[]> entries) {}

  /** Empty where the deltas end. Only the superblock can tell whether that is too early. */
  private Optional<Delta> readDelta(long offset, long end, long sequence) {
    if (offset == end) {
      return Optional.empty();
    }
    try {
      Header header = frames.readHeader(offset, end, Kind.DELTA);
      return header.sequence() == sequence
          ? Optional.of(new Delta(header, frames.readEntries(offset, header)))
          : Optional.empty();
    } catch (BadFrame none) {
      return Optional.empty();
    }
  }
}
