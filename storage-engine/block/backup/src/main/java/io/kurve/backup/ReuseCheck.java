package io.kurve.backup;

import io.kurve.backup.VolumeObjects.Stored;
import io.kurve.core.failure.KurveException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Finds out whether a restore could read the objects that a new backup wants to share, without
 * downloading the data. A listing shows missing objects and archive classes. Some archive tiers
 * show only when an object is read, so the check also reads a byte of a few old objects.
 */
final class ReuseCheck {
  /** Amazon S3 archives only larger objects, unless a rule says otherwise. */
  private static final int SMALL_BYTES = 128 << 10;

  private static final int MAX_PROBES_PER_SEGMENT = 4;

  private final Repository repository;
  private final VolumeObjects objects;

  ReuseCheck(Repository repository, String volume) {
    this.repository = repository;
    this.objects = new VolumeObjects(repository, volume);
  }

  /** Why the backup cannot be restored. */
  Optional<String> problem(Manifest backup) {
    return problemOf(() ->
        backup
            .root()
            .slots()
            .forEach((slot, reference) -> checkSegments(Place.ROOT.child(slot), reference)));
  }

  /** Whether the listed objects of one segment can be read. */
  boolean areReadable(List<Stored> listed) {
    return problemOf(() -> requireReadable(listed)).isEmpty();
  }

  private static Optional<String> problemOf(Runnable check) {
    try {
      check.run();
      return Optional.empty();
    } catch (KurveException failure) {
      if (!Decoder.isUnreadable(failure)) {
        throw failure;
      }
      return Optional.of(failure.text());
    }
  }

  private void checkSegments(Place place, Reference table) {
    repository
        .workers()
        .forEach(
            List.copyOf(objects.readTable(place, table).slots().entrySet()),
            slot -> checkSegment(place.child(slot.getKey()), slot.getValue()));
  }

  private void checkSegment(Place place, Reference table) {
    Map<String, Stored> listed = new HashMap<>();
    objects.inSegment(place.segment()).forEach(stored -> listed.put(stored.key(), stored));
    List<Stored> needed = new ArrayList<>();
    objects
        .keysBelow(place, table)
        .forEach(key -> {
          Stored stored = listed.get(key);
          if (stored == null) {
            throw Decoder.damaged(key, "is missing");
          }
          needed.add(stored);
        });
    requireReadable(needed);
  }

  private void requireReadable(List<Stored> needed) {
    for (Stored stored : needed) {
      // Even if a retrieval has made it readable, since that copy expires.
      if (stored.archived()) {
        throw Decoder.damaged(stored.key(), "is in an archive storage class");
      }
    }
    List<Stored> large =
        needed.stream().filter(stored -> stored.sizeBytes() > SMALL_BYTES).toList();
    SortedMap<BackupId, List<Stored>> oldestFirst =
        (large.isEmpty() ? needed : large)
            .stream()
                .filter(stored -> !stored.isIndex())
                .collect(Collectors.groupingBy(Stored::owner, TreeMap::new, Collectors.toList()));
    oldestFirst.values().stream().limit(MAX_PROBES_PER_SEGMENT).forEach(this::probeOne);
  }

  /** The choice varies, because tiers that go by access never archive an object that is read. */
  private void probeOne(List<Stored> ofOneOwner) {
    int choice = Math.floorMod(repository.now().toEpochMilli(), ofOneOwner.size());
    var _ = repository.get(ofOneOwner.get(choice).key(), 1);
  }
}
