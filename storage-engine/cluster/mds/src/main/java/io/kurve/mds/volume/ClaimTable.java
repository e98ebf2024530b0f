package io.kurve.mds.volume;

import io.kurve.core.metadata.SavedClaim;
import io.kurve.mds.state.Change;
import io.kurve.mds.state.Table;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The claims that the operator has saved, by key. */
public final class ClaimTable implements Table {
  private final NavigableMap<String, SavedClaim> claims = new TreeMap<>();

  @Override
  public List<Table.Handler<?>> handlers() {
    return List.of(
        new Table.Handler<>(
            ClaimRecord.KIND,
            (record, _) -> claims.put(record.claim().key(), record.claim()),
            record -> claims.remove(record.claim().key())));
  }

  @Override
  public void clear() {
    claims.clear();
  }

  /** Snapshots do not count. */
  public int claimCount() {
    return (int)
        claims.values().stream().filter(claim -> claim.kind() == SavedClaim.Kind.VOLUME).count();
  }

  List<SavedClaim> page(String fromKey, int limit) {
    return claims.tailMap(fromKey).values().stream()
        .limit(Math.clamp(limit, 1, SavedClaim.MAX_PAGE))
        .toList();
  }

  /** Leaves out what is stored already, so that a repeated call causes no copy of the metadata. */
  List<Change> changes(List<SavedClaim> changed, List<String> removedKeys) {
    int count = changed.size() + removedKeys.size();
    if (count > SavedClaim.MAX_CHANGES
        || Stream.concat(changed.stream().map(SavedClaim::key), removedKeys.stream())
                .distinct()
                .count()
            < count
        || changed.stream().anyMatch(SavedClaim::isTooLarge)) {
      throw VolumeRules.invalid(
          "the records of claims are too many, too large or repeated",
          "send at most %d different records of at most %d bytes"
              .formatted(SavedClaim.MAX_CHANGES, SavedClaim.MAX_DETAILS_BYTES));
    }
    return Stream.<Change>concat(
            changed.stream()
                .filter(claim -> !claim.equals(claims.get(claim.key())))
                .map(claim -> new Change.Put(new ClaimRecord(claim))),
            removedKeys.stream()
                .flatMap(key -> Stream.ofNullable(claims.get(key)))
                .map(claim -> new Change.Remove(new ClaimRecord(claim))))
        .toList();
  }
}
