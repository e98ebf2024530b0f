package io.kurve.mds;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metadata.ScrubSteps;
import io.kurve.core.metadata.ScrubSteps.ChunkDigest;
import io.kurve.core.metadata.ScrubSteps.Damage;
import io.kurve.core.metadata.ScrubSteps.Digests;
import io.kurve.core.metadata.ScrubSteps.Position;
import io.kurve.core.metadata.ScrubSteps.Prepared;
import io.kurve.core.metadata.ScrubSteps.Verified;
import io.kurve.core.metadata.ScrubSteps.Verify;
import io.kurve.core.unit.Geometry;
import io.kurve.mds.FakeChunkservers.FakeCopyset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The chunkservers' part of the scrub, over the chunks of the fake copysets. Every chunk is full.
 */
final class FakeScrub {
  record Place(ChunkserverId disk, ChunkAddress chunk) {}

  /** How often each was verified. */
  final Map<Place, Integer> verified = new HashMap<>();

  final Set<Place> repairable = new HashSet<>();
  final Map<Place, Damage> damage = new HashMap<>();

  /** Digests other than 1. */
  final Map<Place, Long> digests = new HashMap<>();

  /** Copysets whose replicas refuse to be verified. */
  final Set<CopysetId> catchingUp = new HashSet<>();

  private final Map<Long, Long> firstChunks = new HashMap<>();

  private static List<ChunkAddress> from(FakeCopyset copyset, long firstChunk) {
    return copyset.chunks.stream()
        .filter(chunk -> chunk.chunk().value() >= firstChunk)
        .sorted(Comparator.comparing(ChunkAddress::chunk))
        .toList();
  }

  Verified verify(ReplicaId target, FakeCopyset copyset, Verify step) {
    if (catchingUp.contains(copyset.key.id())) {
      throw new KurveException(ErrorCode.UNAVAILABLE, "the replica is catching up", "");
    }
    List<Damage> found = new ArrayList<>();
    long next = ScrubSteps.END;
    int slots = 0;
    int repaired = 0;
    for (ChunkAddress chunk : from(copyset, step.from().chunk())) {
      if (chunk.chunk().value() >= step.endChunk()
          || (long) slots * Geometry.CHUNK_BYTES >= step.bytes()) {
        next = chunk.chunk().value();
        break;
      }
      Place place = new Place(target.chunkserver(), chunk);
      verified.merge(place, 1, Integer::sum);
      repaired += repairable.remove(place) ? 1 : 0;
      Optional.ofNullable(damage.get(place)).ifPresent(found::add);
      slots++;
    }
    return new Verified(
        new Position(next, 0), slots, (long) slots * Geometry.CHUNK_BYTES, repaired, found);
  }

  Prepared prepare(FakeCopyset copyset, long comparison, long firstChunk) {
    firstChunks.put(comparison, firstChunk);
    return new Prepared(1, from(copyset, firstChunk).isEmpty());
  }

  Digests digests(ReplicaId target, FakeCopyset copyset, long comparison) {
    List<ChunkAddress> chunks = from(copyset, Objects.requireNonNull(firstChunks.get(comparison)));
    return new Digests(
        1,
        chunks.size() > ScrubSteps.MOST_SLOTS
            ? chunks.get(ScrubSteps.MOST_SLOTS).chunk().value()
            : ScrubSteps.END,
        chunks.stream()
            .limit(ScrubSteps.MOST_SLOTS)
            .map(chunk ->
                new ChunkDigest(
                    chunk,
                    OptionalLong.of(
                        digests.getOrDefault(new Place(target.chunkserver(), chunk), 1L))))
            .toList());
  }
}
