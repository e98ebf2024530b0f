package io.kurve.metaserver.maintenance;

import io.kurve.metaserver.records.Block;
import io.kurve.metaserver.records.Blocks;
import io.kurve.metaserver.records.InlineSlices;
import io.kurve.metaserver.records.Key;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** The order in which blocks are compacted: by urgency, and by the age of their inline slices. */
final class CompactionQueue {
  /** Lets short-lived files and a burst of appends stay out of the store. */
  private static final long INLINE_NANOS = Duration.ofSeconds(5).toNanos();

  private static final long MARK_NANOS = Duration.ofMillis(500).toNanos();

  /** A block's address. */
  record Place(long inode, long index) {}

  /** A row that asks for the compaction of a block. */
  record Entry(Key key, Place place) {}

  private record Mark(long nanos, long position) {}

  private final long maxInlineBytes;

  /** Ages come from journal positions, because the wall clock may step. */
  private final Deque<Mark> marks = new ArrayDeque<>();

  private long agedPosition;

  CompactionQueue(long maxInlineBytes) {
    this.maxInlineBytes = maxInlineBytes;
  }

  /** Notes that the journal has reached this position. */
  void mark(long nanos, long position) {
    if (marks.isEmpty() || nanos - marks.getLast().nanos() >= MARK_NANOS) {
      marks.add(new Mark(nanos, position));
    }
  }

  void age(long nanos) {
    while (!marks.isEmpty() && nanos - marks.getFirst().nanos() >= INLINE_NANOS) {
      agedPosition = marks.remove().position();
    }
  }

  /**
   * While space is short, inline slices come last, since storing them frees nothing.
   *
   * @param limit for each kind of row
   */
  List<Entry> first(Records records, boolean spaceIsShort, int limit) {
    Block.Urgency least = spaceIsShort ? Block.Urgency.WASTEFUL : Block.Urgency.DUE;
    Key due = Table.CANDIDATES.key(Block.Urgency.DUE.ordinal());
    Stream<Entry> crowded = entries(records.scan(Table.CANDIDATES.key(), due, limit), 2);
    Stream<Entry> others =
        entries(records.scan(due, Table.CANDIDATES.key(least.ordinal()).end(), limit), 2);
    boolean pressed = records.header().getInlineBytes() > maxInlineBytes / 2;
    long upTo = pressed ? Long.MAX_VALUE : agedPosition;
    Stream<Entry> inline = entries(new InlineSlices(records).oldest(upTo, limit), 1);
    return (spaceIsShort ? Stream.of(crowded, others, inline) : Stream.of(crowded, inline, others))
        .flatMap(Function.identity())
        .toList();
  }

  /** The keys have the inode at this place, and then the block's index. */
  private static Stream<Entry> entries(List<Records.Row> rows, int inodeAt) {
    return rows.stream()
        .map(Records.Row::key)
        .map(key -> new Entry(key, new Place(key.number(inodeAt), key.number(inodeAt + 1))));
  }

  static Block block(Records records, Place place) {
    return new Blocks(records).get(place.inode(), place.index());
  }
}
