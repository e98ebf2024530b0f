package io.kurve.mds.recovery;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.CopysetContents;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.security.WrappedKey;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.volume.SegmentRecord;
import io.kurve.mds.volume.VolumeTable;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What all copysets hold, by volume. A chunk is kept only if the image does not map it, so the heap
 * follows what has changed since the copy of the metadata, not the size of the cluster.
 */
final class Survey {
  /** A kept chunk takes about 40 bytes. The rest of the heap is for the image. */
  private static final int HEAP_PER_CHUNK = 256;

  private final VolumeTable volumeTable;
  private final long mostChunks;
  private final List<CopysetId> copysets = new ArrayList<>();
  private final NavigableMap<VolumeId, Held> volumes = new TreeMap<>();
  private final Set<CopysetId> forgetful = new HashSet<>();
  private long keptChunks;
  private int format = ClusterFormat.FIRST;

  Survey(VolumeTable volumeTable, long heapBytes) {
    this.volumeTable = volumeTable;
    this.mostChunks = heapBytes / HEAP_PER_CHUNK;
  }

  /**
   * @param index of the chunk in its volume
   */
  record Placed(long index, long chunk, CopysetId copyset) {
    boolean isIn(SegmentMap segment) {
      int place = (int) (index % Geometry.CHUNKS_PER_SEGMENT);
      return segment.chunk(place).value() == chunk && segment.copysets().get(place).equals(copyset);
    }
  }

  /** One volume, as all copysets together know it. Only the survey changes it. */
  final class Held {
    private final BitSet knownBy = new BitSet();
    private final BitSet admittedBy = new BitSet();

    /** The segments that hold a chunk where the image has it. */
    final BitSet confirmedSegments = new BitSet();

    /** The chunks that the image did not map, by segment. */
    final NavigableMap<Long, List<Placed>> unmapped = new TreeMap<>();

    final Set<Lineage> lineages = new LinkedHashSet<>();

    /** The lowest epoch among the copysets that hold chunks of the volume. */
    long lowestEpoch = Long.MAX_VALUE;

    /** The index after the last chunk that the image maps. */
    long mappedEnd;

    /** The newest that a copyset has. Empty for a plain volume. */
    Optional<WrappedKey> key = Optional.empty();

    boolean shared;
    boolean destroyed;

    List<CopysetId> copysets() {
      return knownBy.stream().mapToObj(copysets::get).toList();
    }

    /** The copysets in which somebody may use the volume. */
    List<CopysetId> admitting() {
      return admittedBy.stream().mapToObj(copysets::get).toList();
    }

    boolean admitsAnybody() {
      return !admittedBy.isEmpty();
    }
  }

  /**
   * @throws KurveException NO_SPACE if the chunks that the image does not map outgrow the heap
   */
  void add(CopysetId copyset, CopysetContents contents) {
    int number = copysets.size();
    copysets.add(copyset);
    format = Math.max(format, contents.format());
    for (CopysetContents.Admission admission : contents.admissions()) {
      Held held = enter(admission.volume());
      held.knownBy.set(number);
      held.shared |= admission.shared();
      if (admission.key().isPresent()) {
        format = Math.max(format, ClusterFormat.WITH_ENCRYPTION);
        held.key =
            Stream.concat(held.key.stream(), admission.key().stream())
                .max(Comparator.comparingInt(WrappedKey::version));
      }
      if (!admission.admitted().isEmpty()) {
        held.admittedBy.set(number);
      }
    }
    Map<VolumeId, Long> epochs = new HashMap<>();
    for (Lineage lineage : contents.lineages()) {
      Held held = enter(lineage.volume());
      held.knownBy.set(number);
      held.lineages.add(lineage);
      epochs.put(lineage.volume(), lineage.epoch());
    }
    for (ChunkAddress chunk : contents.chunks()) {
      Held held = enter(chunk.volume());
      held.knownBy.set(number);
      held.lowestEpoch = Math.min(held.lowestEpoch, epochs.getOrDefault(chunk.volume(), 1L));
      add(chunk.volume(), held, new Placed(chunk.index(), chunk.chunk().value(), copyset));
    }
    contents.deleted().forEach(volume -> enter(volume).destroyed = true);
    if (contents.forgotDeleted()) {
      forgetful.add(copyset);
    }
  }

  private void add(VolumeId volume, Held held, Placed chunk) {
    long segment = chunk.index() / Geometry.CHUNKS_PER_SEGMENT;
    SegmentRecord known = volumeTable.segmentsOf(volume).get(segment);
    if (known != null && chunk.isIn(known.map())) {
      held.confirmedSegments.set(Math.toIntExact(segment));
      held.mappedEnd = Math.max(held.mappedEnd, chunk.index() + 1);
      return;
    }
    if (++keptChunks > mostChunks) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          "the disks hold more than %s of data that this copy of the metadata does not map, which is too much for the MDS's heap"
              .formatted(new ByteSize(mostChunks * Geometry.CHUNK_BYTES).toHuman()),
          "import a newer copy, or restart the MDS with 1 GiB of heap for each 64 TiB of such data; then run `kurve recover` again");
    }
    held.unmapped.computeIfAbsent(segment, _ -> new ArrayList<>()).add(chunk);
  }

  private Held enter(VolumeId volume) {
    return volumes.computeIfAbsent(volume, _ -> new Held());
  }

  /** The volumes that any copyset knows. */
  NavigableMap<VolumeId, Held> volumes() {
    return Collections.unmodifiableNavigableMap(volumes);
  }

  List<VolumeId> volumes(Predicate<Held> which) {
    return volumes.keySet().stream().filter(id -> which.test(of(id))).toList();
  }

  Held of(VolumeId volume) {
    Held held = volumes.get(volume);
    return held == null ? new Held() : held;
  }

  /** Whether the copyset has destroyed more volumes than it remembers. */
  boolean isForgetful(CopysetId copyset) {
    return forgetful.contains(copyset);
  }

  /** The highest that a copyset has reported. */
  int format() {
    return format;
  }
}
