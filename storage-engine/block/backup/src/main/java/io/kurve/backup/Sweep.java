package io.kurve.backup;

import io.kurve.core.object.InspectableStore.Listed;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Collects the garbage of one volume name, without locks. For each batch of objects, in this order:
 *
 * <ol>
 *   <li>List the objects.
 *   <li>List the catalog. An owner with a tombstone, or without records, has ended for good.
 *   <li>List the catalog again, and the leases. Keep every backup that had not ended or has a
 *       lease, and all that unfinished ones pin.
 *   <li>Delete the objects of the other owners that no kept manifest refers to.
 * </ol>
 *
 * A backup that step 3 misses started after step 2. It has seen the same tombstones, so it builds
 * only on kept backups. It has a greater id than those, so a listing that passes a removed parent
 * still reaches the child.
 */
final class Sweep {
  private static final int BATCH_KEYS = 50 * Repository.PAGE_KEYS;

  private final Repository repository;
  private final Catalog catalog;
  private final Leases leases;
  private final VolumeObjects objects;
  private final Workers workers;
  private final String volume;

  /**
   * @param kept the backups whose objects stay
   * @param roots of the kept backups that have a manifest
   * @param ended the other entries
   * @param obstacle why a deleted backup is kept
   */
  private record Census(
      Set<BackupId> kept,
      List<RangeTable> roots,
      List<Catalog.Entry> ended,
      Optional<String> obstacle,
      boolean hasTombstone) {}

  Sweep(Repository repository, String volume) {
    this.repository = repository;
    this.catalog = new Catalog(repository);
    this.leases = new Leases(repository);
    this.objects = new VolumeObjects(repository, volume);
    this.workers = repository.workers();
    this.volume = volume;
  }

  /**
   * Throws if a kept backup is unreadable, because any object could belong to that backup.
   *
   * @return why a deleted backup has to stay
   */
  Optional<String> run() {
    Census first = census();
    for (List<Listed> batch = objects.list("", BATCH_KEYS);
        !batch.isEmpty();
        batch = objects.list(batch.getLast().key(), BATCH_KEYS)) {
      List<VolumeObjects.Stored> own = objects.parse(batch);
      if (own.isEmpty()) {
        continue;
      }
      Census census = census();
      // Rule R13: only a tombstone proves that the listing has reached the catalog.
      if (repository.mayHideFolders() && !census.hasTombstone()) {
        return census.kept().isEmpty() && !first.hasTombstone()
            ? Optional.of("the folder has data of this volume, but no catalog for it")
            : Optional.empty();
      }
      collect(own, census);
    }
    workers.forEach(first.ended(), catalog::remove);
    return first.obstacle();
  }

  private Census census() {
    List<Catalog.Entry> ended =
        catalog.entries(volume).stream().filter(Catalog.Entry::isEnded).toList();
    Set<BackupId> endedIds = ended.stream().map(Catalog.Entry::id).collect(Collectors.toSet());
    List<Catalog.Entry> entries = catalog.entries(volume);
    List<Catalog.Entry> live =
        entries.stream().filter(entry -> !endedIds.contains(entry.id())).toList();
    Set<BackupId> kept =
        live.stream().map(Catalog.Entry::id).collect(Collectors.toCollection(HashSet::new));
    workers
        .map(
            live.stream()
                .filter(entry -> entry.has(Catalog.Mark.START) && !entry.has(Catalog.Mark.MANIFEST))
                .toList(),
            catalog::readStart)
        .forEach(unfinished -> kept.addAll(unfinished.pins()));
    Optional<String> obstacle =
        Collections.disjoint(kept, endedIds)
            ? Optional.empty()
            : Optional.of("an incomplete backup builds on a deleted one");
    for (Leases.Lease lease : leases.active(volume)) {
      if (endedIds.contains(lease.backup())) {
        kept.add(lease.backup());
        obstacle = Optional.of("a deleted backup is being restored or verified");
      }
    }
    List<RangeTable> roots =
        workers.map(
            entries.stream()
                .filter(entry -> kept.contains(entry.id()) && entry.has(Catalog.Mark.MANIFEST))
                .toList(),
            entry -> catalog.readManifest(entry).root());
    return new Census(
        kept,
        roots,
        ended.stream().filter(entry -> !kept.contains(entry.id())).toList(),
        obstacle,
        entries.stream().anyMatch(entry -> entry.has(Catalog.Mark.DELETED)));
  }

  private void collect(List<VolumeObjects.Stored> listed, Census census) {
    List<VolumeObjects.Stored> candidates =
        listed.stream().filter(stored -> !census.kept().contains(stored.owner())).toList();
    Set<String> garbage = ConcurrentHashMap.newKeySet();
    candidates.forEach(stored -> garbage.add(stored.key()));
    spare(Place.ROOT, census.roots(), candidates, garbage);
    workers.forEach(List.copyOf(garbage), repository::delete);
  }

  /**
   * Takes what the tables refer to out of the garbage. Reads only tables above a candidate, each
   * once.
   */
  private void spare(
      Place place,
      List<RangeTable> tables,
      List<VolumeObjects.Stored> candidates,
      Set<String> garbage) {
    Map<Integer, List<VolumeObjects.Stored>> bySlot =
        candidates.stream()
            .collect(Collectors.groupingBy(stored -> place.slotOf(stored.place().firstRange())));
    Consumer<Map.Entry<Integer, List<VolumeObjects.Stored>>> visit =
        slot -> {
          Place child = place.child(slot.getKey());
          List<Reference> references =
              tables.stream()
                  .flatMap(table -> table.get(slot.getKey()).stream())
                  .distinct()
                  .toList();
          references.forEach(reference -> garbage.remove(objects.key(child, reference)));
          List<VolumeObjects.Stored> below =
              slot.getValue().stream()
                  .filter(stored -> stored.place().level() < child.level())
                  .toList();
          if (below.isEmpty()) {
            return;
          }
          if (child.isSegment()) {
            workers.forEach(
                references,
                reference -> objects.keysBelow(child, reference).forEach(garbage::remove));
          } else {
            spare(
                child,
                workers.map(references, reference -> objects.readTable(child, reference)),
                below,
                garbage);
          }
        };
    // Only segments are visited in parallel, which bounds the tables in memory.
    if (place.level() == 2) {
      workers.forEach(List.copyOf(bySlot.entrySet()), visit);
    } else {
      bySlot.entrySet().forEach(visit);
    }
  }
}
