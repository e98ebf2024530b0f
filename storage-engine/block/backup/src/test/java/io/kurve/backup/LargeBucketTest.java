package io.kurve.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.backup.ClaimFinder.Extent;
import io.kurve.backup.ComputedBucket.Layout;
import io.kurve.core.metadata.BackupLabelKeys;
import io.kurve.testkit.LiveHeap;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The requests and the memory of commands in a bucket with 30 backups of each of 10,000 claims. */
@Tag("long")
final class LargeBucketTest {
  private static final int VOLUMES = Integer.getInteger("kurve.bucket.volumes", 10_000);
  private static final int DAYS = 30;
  private static final int BACKUPS = VOLUMES * DAYS;
  private static final int FOLLOWED = 200;
  private static final long MAX_HEAP_BYTES = 64 << 20;
  private static final long RECORD_BYTES = 3 << 10;
  private static final Map<String, String> DAILY = Map.of(BackupLabelKeys.SCHEDULE, "daily");

  private ComputedBucket bucket = new ComputedBucket(Layout.GROUPS, VOLUMES, DAYS);
  private final Random random = new Random(1);
  private Instant now = ComputedBucket.FIRST_DAY.plus(Duration.ofDays(DAYS));
  private long listings;
  private long reads;
  private long heapBytes;

  /** Counts the command's requests, and measures its live heap now and then. */
  @SuppressWarnings("SystemOut") // figures for the manual
  private <T> T measure(String title, Function<Repository, T> command) {
    listings = 0;
    reads = 0;
    heapBytes = 0;
    long before = LiveHeap.bytes();
    FaultyBucket view =
        new FaultyBucket(bucket)
            .withoutRecord()
            .before(request -> {
              if (request.startsWith("LIST")) {
                listings++;
              } else if (request.startsWith("GET")) {
                reads++;
                // A full search then takes minutes, and lists its volumes again.
                now = now.plusMillis(1);
              }
              if ((listings + reads) % (BACKUPS / 30) == 0) {
                heapBytes = Math.max(heapBytes, LiveHeap.bytes() - before);
              }
            });
    T result = command.apply(new Repository(view, "p/", Runnable::run, () -> now, random));
    heapBytes = Math.max(heapBytes, LiveHeap.bytes() - before);
    System.out.printf(
        "%s: %d listings, %d reads, %d MiB%n", title, listings, reads, heapBytes >> 20);
    return result;
  }

  private ClaimFinder.Result search(String title, Extent extent, Set<String> needed) {
    List<String> namespaces =
        IntStream.range(0, FOLLOWED).mapToObj(ComputedBucket::namespaceOf).distinct().toList();
    return search(title, namespaces, extent, needed);
  }

  private ClaimFinder.Result search(
      String title, List<String> namespaces, Extent extent, Set<String> needed) {
    ClaimQuery query =
        new ClaimQuery("bucket", namespaces, Map.of(), Optional.empty(), Optional.empty(), needed);
    return measure(
        title,
        repository ->
            new ClaimFinder(repository, query, () -> {})
                .search(extent, Optional.of(new RestoreLeases(repository, "site", Rig.QUIET))));
  }

  private static List<Backup> chosen(ClaimFinder.Result result) {
    return result.choices().stream().map(choice -> choice.backup().orElseThrow().backup()).toList();
  }

  @Test
  void oneClaimIsPruned() {
    Backups.Deletion deletion =
        measure(
            "a prune",
            repository ->
                new Backups(repository).pruneOnly(ComputedBucket.volumeName(7), DAILY, DAYS - 1));

    assertThat(deletion.deleted())
        .map(one -> one.name().toString())
        .containsExactly("v00007@" + ComputedBucket.snapshotName(0));
    assertThat(deletion.warnings()).isEmpty();
    assertThat(listings).isLessThanOrEqualTo(50);
  }

  @Test
  void theBucketIsCollectedInBoundedMemory() {
    Catalog catalog = new Catalog(new Repository(bucket, "p/", Runnable::run, () -> now, random));
    String deleted = ComputedBucket.volumeName(VOLUMES - 1);
    catalog.entries(deleted).forEach(catalog::markDeleted);

    List<String> warnings =
        measure("a collection", repository -> new Backups(repository).collectGarbage(Rig.WEEK));

    assertThat(warnings).isEmpty();
    assertThat(catalog.entries(deleted)).isEmpty();
    assertThat(reads).isZero();
    assertThat(heapBytes).isLessThanOrEqualTo(MAX_HEAP_BYTES);
  }

  @Test
  void theRestoreOfAClaimReadsEachManifestOnceInBoundedMemory() {
    Map<String, String> claim = Map.of(BackupLabelKeys.CLAIM, "claim-7");

    List<Backup> found =
        measure(
            "the search for a claim",
            repository -> new Backups(repository).list(Optional.empty(), claim));

    assertThat(found).hasSize(DAYS);
    assertThat(reads).isEqualTo(BACKUPS);
    assertThat(heapBytes).isLessThanOrEqualTo(MAX_HEAP_BYTES);
  }

  @Test
  void aStandbyReadsEachManifestOnceAndThenOnlyTheNewOnes() {
    ClaimFinder.Result first = search("a full search", new Extent.Changes(""), Set.of());
    assertThat(chosen(first)).hasSize(FOLLOWED).allMatch(one -> isOfDay(one, DAYS - 1));
    assertThat(reads).isEqualTo(BACKUPS + FOLLOWED);
    assertThat(heapBytes).isLessThanOrEqualTo(MAX_HEAP_BYTES);
    Set<String> applied =
        chosen(first).stream().map(one -> one.id().value()).collect(Collectors.toSet());

    IntStream.range(0, FOLLOWED).forEach(bucket::backUp);
    now = now.plus(Duration.ofMinutes(30));
    ClaimFinder.Result next =
        search("a periodic search", new Extent.Changes(first.cursor().orElseThrow()), applied);
    assertThat(chosen(next)).hasSize(FOLLOWED).allMatch(one -> isOfDay(one, DAYS));
    // Only a listing of the whole catalog, which has 600 pages, shows every new claim.
    assertThat(listings).isLessThanOrEqualTo(650);
    // Each newly chosen backup is read a second time.
    assertThat(reads).isLessThanOrEqualTo(600 + FOLLOWED);

    Set<String> volumes =
        chosen(first).stream().map(one -> one.name().volume()).collect(Collectors.toSet());
    assertThat(search("a promotion's check", new Extent.Needed(volumes), applied).missing())
        .isEmpty();
    assertThat(listings).isLessThanOrEqualTo(650);
    assertThat(reads).isEqualTo(FOLLOWED);
  }

  @ParameterizedTest
  @CsvSource({"GROUPS, 30", "UNGROUPED, 30", "GROUPS, 1500", "UNGROUPED, 1500"})
  void allNamespacesAreSearchedInBoundedMemory(Layout layout, int days) {
    int claims = BACKUPS / days;
    bucket = new ComputedBucket(layout, claims, days);
    now = ComputedBucket.FIRST_DAY.plus(Duration.ofDays(days));

    ClaimFinder.Result result =
        search(claims + " claims, " + layout, List.of("*"), new Extent.Changes(""), Set.of());

    assertThat(chosen(result)).hasSize(claims).allMatch(one -> isOfDay(one, days - 1));
    assertThat(result.warnings()).isEmpty();
    assertThat(reads).isEqualTo(BACKUPS + claims);
    // The result has the complete record of each chosen backup.
    assertThat(heapBytes).isLessThanOrEqualTo(MAX_HEAP_BYTES + claims * RECORD_BYTES);
  }

  private static boolean isOfDay(Backup backup, int day) {
    return backup.name().snapshot().equals(ComputedBucket.snapshotName(day));
  }
}
