package io.kurve.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.backup.ClaimFinder.Extent;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.metadata.BackupLabelKeys;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A standby's searches, which pass over the backups that cannot change their result. */
final class ClaimFinderTest {
  private static final int SEEDS = Integer.getInteger("kurve.seeds", 10);
  private static final List<String> CLAIMS = List.of("data", "wal", "logs");

  private Rig rig = new Rig();
  private String store = "bucket";
  private List<String> namespaces = List.of("shop*");
  private Set<String> needed = Set.of();
  private String cursor = "";
  private long lastSnapshot;
  private int reads;

  private Catalog catalog() {
    return new Catalog(rig.repository(rig.bucket));
  }

  private Description start(String volume, Instant taken, Map<String, String> labels) {
    Description description =
        new Description(
            ObjectKind.VERSION,
            rig.repository(rig.bucket)
                .newId(catalog().entries(volume).stream().map(Catalog.Entry::id)),
            new BackupName(volume, "s" + ++lastSnapshot),
            new Description.Source(rig.cluster.id(), new SnapshotId(lastSnapshot), taken),
            new Description.Shape(Rig.GIB, 512, false, Optional.empty()),
            Instant.EPOCH,
            rig.now,
            labels,
            Optional.empty(),
            Optional.empty(),
            List.of());
    catalog().start(description);
    return description;
  }

  private Description finish(Description upload) {
    catalog()
        .finish(
            entryOf(upload),
            Manifest.signed(upload, rig.now, 0, RangeTable.EMPTY, Optional.empty()));
    return upload;
  }

  private static Catalog.Entry entryOf(Description backup) {
    return new Catalog.Entry(backup.id(), backup.name(), Set.of());
  }

  private static Map<String, String> labels(String namespace, String claim) {
    return new HashMap<>(
        Map.of(
            BackupLabelKeys.NAMESPACE, namespace,
            BackupLabelKeys.CLAIM, claim,
            BackupLabelKeys.SCHEDULE, "often"));
  }

  private Description backUp(String volume, String namespace, String claim) {
    rig.now = rig.now.plus(Duration.ofMinutes(10));
    return finish(start(volume, rig.now, labels(namespace, claim)));
  }

  private ClaimQuery query() {
    return new ClaimQuery(
        store,
        namespaces,
        Map.of(),
        Optional.empty(),
        Optional.of(rig.now.plus(Duration.ofMinutes(15))),
        needed);
  }

  private ClaimFinder.Result search(Extent extent) {
    reads = 0;
    return new ClaimFinder(rig.repository(rig.bucket), query(), () -> reads++, 0)
        .search(extent, Optional.empty());
  }

  private ClaimFinder.Result follow() {
    ClaimFinder.Result result = search(new Extent.Changes(cursor));
    cursor = result.cursor().orElse("");
    return result;
  }

  private static List<String> chosen(ClaimFinder.Result result) {
    return result.choices().stream()
        .map(choice ->
            "%s/%s %s"
                .formatted(
                    choice.namespace(),
                    choice.claim(),
                    choice
                        .backup()
                        .map(one -> one.backup().name().toString())
                        .orElse(choice.state().name())))
        .toList();
  }

  /** Leaves a cursor for the claim shop/data, beside old backups of another namespace. */
  private Description followOneClaim() {
    backUp("other", "audit", "data");
    backUp("db", "shop", "data");
    backUp("db", "shop", "data");
    Description newest = backUp("db", "shop", "data");
    assertThat(chosen(follow())).containsExactly("shop/data db@s4");
    return newest;
  }

  @Test
  void r3AStandbyFindsANewClaimAtOnceEvenOnAVolumeOfAnotherNamespace() {
    followOneClaim();
    backUp("other", "shop-2", "moved");
    backUp("new", "shop", "new");

    assertThat(chosen(follow()))
        .as("the claims")
        .containsExactly("shop/data db@s4", "shop/new new@s6", "shop-2/moved other@s5");
    assertThat(reads).isEqualTo(3);
  }

  /** Starts the backups of some members of a group in the namespace shop. */
  private List<Description> startGroup(Instant taken, int size, String... claims) {
    return Stream.of(claims)
        .map(claim -> {
          Map<String, String> labels = labels("shop", claim);
          labels.put(BackupLabelKeys.GROUP_SIZE, String.valueOf(size));
          return start(claim, taken, labels);
        })
        .toList();
  }

  private List<Description> backUpGroup(String... claims) {
    rig.now = rig.now.plus(Duration.ofMinutes(2));
    return startGroup(rig.now, claims.length, claims).stream().map(this::finish).toList();
  }

  private void prune(List<Description> backups) {
    backups.stream()
        .flatMap(one -> rig.keys(".*" + one.id() + ".*").stream())
        .forEach(key -> rig.repository(rig.bucket).delete(key));
  }

  /** Leaves a cursor for the group of shop/a, whose source is 39 minutes behind another writer. */
  private Instant followALaggingGroup() {
    backUpGroup("a");
    Instant lagging = rig.now.plusSeconds(60);
    rig.now = rig.now.plus(Duration.ofMinutes(30));
    backUp("other", "audit", "data");
    assertThat(chosen(follow())).containsExactly("shop/a a@s1");
    return lagging;
  }

  private void uploadLate(Instant taken, int size, String... claims) {
    Instant now = rig.now;
    rig.now = taken;
    startGroup(taken, size, claims).forEach(this::finish);
    rig.now = now;
  }

  @Test
  void r3AStandbyFindsANewMemberOfAGroupAtOnceAlthoughItsIdIsOld() {
    uploadLate(followALaggingGroup(), 2, "a", "new");

    assertThat(chosen(follow())).containsExactly("shop/a a@s3", "shop/new new@s4");
    assertThat(reads).isEqualTo(4);
  }

  @Test
  void aStandbyKeepsLookingForTheMemberThatAGroupLacks() {
    Instant taken = followALaggingGroup();
    uploadLate(taken, 2, "a");
    assertThat(chosen(follow())).containsExactly("shop/a a@s1");
    uploadLate(taken, 2, "new");

    assertThat(chosen(follow())).containsExactly("shop/a a@s3", "shop/new new@s4");
    assertThat(SearchCursor.parse(cursor).orElseThrow().since()).isAfter(taken);
  }

  @Test
  void aGroupThatHasLackedAMemberForADayWidensNoSearch() {
    backUpGroup("a");
    uploadLate(rig.now.plusSeconds(60), 2, "a");
    backUp("other", "audit", "data");
    rig.now = rig.now.plus(Duration.ofHours(25));
    backUp("other", "audit", "data");
    follow();

    follow();
    assertThat(reads).isEqualTo(3);
  }

  /** A search during which the first site acts, after the first record has been read. */
  private ClaimFinder.Result searchDuring(Runnable change) {
    reads = 0;
    Runnable onRead =
        () -> {
          if (++reads == 1) {
            change.run();
          }
        };
    return new ClaimFinder(rig.repository(rig.bucket), query(), onRead, 0)
        .search(new Extent.Changes(cursor), Optional.empty());
  }

  @Test
  void aWidenedSearchReadsTheBackupsThatHaveAppearedSinceItsFirstPass() {
    uploadLate(followALaggingGroup(), 2, "a");

    ClaimFinder.Result result = searchDuring(() -> backUp("b", "shop", "b"));

    assertThat(chosen(result)).containsExactly("shop/a a@s1", "shop/b b@s4");
  }

  /** Puts the volumes "a" and "z" into different pages of the catalog's listing. */
  private void fillTwoPages() {
    for (int i = 0; i < Repository.PAGE_KEYS; i++) {
      finish(start("m" + i / 100, rig.now, labels("audit", "data")));
    }
    lastSnapshot = 2000;
  }

  @Test
  void r3ASlowSearchFindsACompleteGroupAlthoughTheSchedulePrunes() {
    fillTwoPages();
    List<Description> first = backUpGroup("a", "z");
    Instant started = rig.now;

    ClaimFinder.Result result =
        searchDuring(() -> {
          backUpGroup("a", "z");
          prune(first);
        });

    assertThat(chosen(result)).containsExactly("shop/a a@s2003", "shop/z z@s2004");
    assertThat(result.warnings()).isEmpty();
    assertThat(reads).as("each record once").isEqualTo(Repository.PAGE_KEYS + 3);
    cursor = result.cursor().orElseThrow();
    assertThat(SearchCursor.parse(cursor).orElseThrow().since())
        .isEqualTo(started.minus(Duration.ofMinutes(15)));
    follow();
    assertThat(SearchCursor.parse(cursor).orElseThrow().lastFullSearch()).isEqualTo(started);
  }

  @Test
  void aSlowSearchFindsAMemberThatHasJoinedOnAVolumeItHasPassed() {
    fillTwoPages();
    List<Description> first = backUpGroup("a", "z");

    ClaimFinder.Result result =
        searchDuring(() -> {
          backUpGroup("a", "b", "z");
          prune(first);
        });

    assertThat(chosen(result))
        .containsExactly("shop/a a@s2003", "shop/b b@s2004", "shop/z z@s2005");
    assertThat(reads).isEqualTo(Repository.PAGE_KEYS + 4);
  }

  @Test
  void aSlowSearchSeesWhatHasBeenFinishedDeletedOrDamagedMeanwhile() {
    backUp("db", "shop", "data");
    Description deleted = backUp("db", "shop", "data");
    Description damaged = backUp("files", "shop", "files");
    Description upload = start("log", rig.now, labels("shop", "wal"));

    ClaimFinder.Result result =
        searchDuring(() -> {
          rig.now = rig.now.plus(Duration.ofMinutes(10));
          catalog().markDeleted(entryOf(deleted));
          catalog().markDamaged(entryOf(damaged));
          finish(upload);
        });

    assertThat(chosen(result))
        .containsExactly("shop/data db@s1", "shop/files INCOMPLETE", "shop/wal log@s4");
  }

  @Test
  void aChosenGroupThatIsPrunedBeforeItsSecondReadGivesWayToItsSuccessor() {
    List<Description> first = backUpGroup("a", "b");
    finish(start("z", rig.now, labels("audit", "data")));

    ClaimFinder.Result result =
        searchDuring(() -> {
          startGroup(rig.now.plusSeconds(1), 2, "a", "b").forEach(this::finish);
          prune(first.subList(0, 1));
        });

    assertThat(chosen(result)).containsExactly("shop/a a@s4", "shop/b b@s5");
  }

  @Test
  void aStandbyReadsEverythingWhenItsChosenBackupGoesBeforeTheSecondRead() {
    Description newest = followOneClaim();

    assertThat(chosen(searchDuring(() -> prune(List.of(newest)))))
        .containsExactly("shop/data db@s3");
  }

  @Test
  void aCursorWithoutAnchorsIsIgnoredInAnotherStore() {
    backUp("other", "audit", "data");
    follow();
    rig = new Rig();
    store = "another bucket";
    rig.now = rig.now.minus(Duration.ofHours(1));
    backUp("db", "shop", "data");
    rig.now = rig.now.plus(Duration.ofHours(1));

    assertThat(chosen(follow())).containsExactly("shop/data db@s2");
  }

  @Test
  void aStandbyWithoutAnyBackupReadsOnlyTheNewOnes() {
    for (int i = 0; i < 5; i++) {
      backUp("other", "audit", "data");
    }
    assertThat(follow().choices()).isEmpty();
    follow();
    assertThat(reads).isEqualTo(2);

    backUp("db", "shop", "data");
    assertThat(chosen(follow())).containsExactly("shop/data db@s6");
    assertThat(reads).isEqualTo(3);
  }

  @Test
  void aStandbyReadsEverythingWhenItsChosenBackupIsGone() {
    catalog().markDeleted(entryOf(followOneClaim()));

    assertThat(chosen(follow())).containsExactly("shop/data db@s3");
  }

  @Test
  void aStandbyRepeatsTheWarningsOfItsFullSearch() {
    Map<String, String> shared = labels("audit", "files");
    shared.put(BackupLabelKeys.SHARED_WITH, "shop/files");
    finish(start("files", rig.now, shared));
    backUp("unreadable", "audit", "logs");
    rig.keys(".*/unreadable/.*").forEach(key -> rig.put(key, new byte[1]));
    catalog().markDamaged(entryOf(backUp("db", "shop", "data")));
    backUp("other", "audit", "data");
    backUp("db", "shop", "data");
    backUp("db", "shop", "data");
    List<String> warnings = follow().warnings();

    assertThat(follow().warnings()).hasSize(3).isEqualTo(warnings);
    assertThat(reads).isEqualTo(5);
  }

  @Test
  void aStandbyReadsEverythingOnceAnHour() {
    followOneClaim();
    rig.now = rig.now.plus(SearchCursor.MAX_AGE).minusSeconds(1);
    follow();
    assertThat(reads).isEqualTo(1);

    rig.now = rig.now.plusSeconds(1);
    follow();
    assertThat(reads).isEqualTo(4);
  }

  @Test
  void theCursorOfAnotherQueryOrReleaseIsIgnored() {
    followOneClaim();
    namespaces = List.of("shop", "audit");
    assertThat(chosen(follow())).containsExactly("audit/data other@s1", "shop/data db@s4");

    String usable = cursor;
    for (String other :
        List.of("2" + usable.substring(1), usable + ",", usable.replace('=', ','))) {
      cursor = other;
      follow();
      assertThat(reads).isEqualTo(4);
    }
  }

  @Test
  void aSmallBucketGivesNoCursor() {
    followOneClaim();

    assertThat(
            new ClaimFinder(rig.repository(rig.bucket), query(), () -> {})
                .search(new Extent.Changes(""), Optional.empty())
                .cursor())
        .isEmpty();
  }

  @Test
  void aCheckReadsAndLeasesOnlyTheNeededBackups() {
    Description kept = backUp("db", "shop", "data");
    Description lost = backUp("db", "shop", "data");
    backUp("db", "shop", "data");
    catalog().markDeleted(entryOf(lost));
    needed = Set.of(kept.id().value(), lost.id().value());
    FaultyBucket view = rig.view();
    Repository repository = rig.repository(view);

    ClaimFinder.Result result =
        new ClaimFinder(repository, query(), () -> {})
            .search(
                new Extent.Needed(Set.of("db")),
                Optional.of(new RestoreLeases(repository, "site", rig.progress)));

    assertThat(result.missing()).containsExactly(lost.id().value());
    assertThat(view.requests("GET .*")).singleElement().asString().contains(kept.id().value());
    assertThat(view.requests("LIST .*/catalog/.*")).allMatch(request -> request.endsWith("/db/"));
    assertThat(rig.keys(".*/leases/.*")).singleElement().asString().contains(kept.id().value());
  }

  @Test
  void aBackupThatIsPrunedDuringTheSearchIsPassedOverAndItsClaimStaysListed() {
    Description only = backUp("db", "shop", "data");
    backUp("log", "shop", "wal");
    Description newer = backUp("log", "shop", "wal");

    ClaimFinder.Result result =
        new ClaimFinder(
                rig.repository(rig.bucket),
                query(),
                () -> {
                  if (++reads == 3) {
                    prune(List.of(only, newer));
                  }
                })
            .search(new Extent.Everything(), Optional.empty());

    assertThat(chosen(result)).containsExactly("shop/data INCOMPLETE", "shop/wal log@s2");
    assertThat(result.warnings()).hasSize(2).allMatch(text -> text.contains("is passed over"));
  }

  @Test
  void tooManyClaimsAreRefusedBeforeAnyLease() {
    backUp("db", "shop", "data");
    backUp("log", "shop", "wal");
    Repository repository = rig.repository(rig.bucket);
    ClaimFinder finder = new ClaimFinder(repository, query(), () -> {});
    Optional<RestoreLeases> leases =
        Optional.of(new RestoreLeases(repository, "site", rig.progress));

    assertThatThrownBy(() -> finder.search(new Extent.Everything(), leases, 1))
        .isInstanceOfSatisfying(
            KurveException.class,
            failure -> assertThat(failure.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT))
        .hasMessageContaining("the 2 claims are too many");
    assertThat(rig.keys(".*/leases/.*")).isEmpty();
    assertThat(finder.search(new Extent.Everything(), leases, 2).choices()).hasSize(2);
  }

  @Test
  void r3AStandbysSearchEqualsAFullOneAfterRandomHistories() {
    int shortened = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      rig = new Rig();
      cursor = "";
      History history = new History(new Random(seed));
      for (int step = 0; step < 50; step++) {
        history.advance();
        List<Object> full = outcomeOf(() -> search(new Extent.Everything()));
        int allReads = reads;
        assertThat(outcomeOf(this::follow)).as("seed %d, step %d", seed, step).isEqualTo(full);
        shortened += reads < allReads ? 1 : 0;
      }
    }
    assertThat(shortened).as("the searches that read less").isGreaterThan(SEEDS * 15);
  }

  private static List<Object> outcomeOf(Supplier<ClaimFinder.Result> search) {
    try {
      ClaimFinder.Result result = search.get();
      // Warnings about the backups that are passed over may be an hour late.
      return List.of(chosen(result), result.missing());
    } catch (KurveException failure) {
      return List.of(failure.code());
    }
  }

  /** A first site whose claims, volumes, schedules and clock change, and whose uploads are slow. */
  private final class History {
    private final Random random;
    private final List<Description> uploads = new ArrayList<>();
    private final List<Description> finished = new ArrayList<>();
    private final Map<String, String> volumes = new HashMap<>();
    private boolean isGrouped;

    History(Random random) {
      this.random = random;
      this.isGrouped = random.nextBoolean();
    }

    private <T> T any(List<T> items) {
      return items.get(random.nextInt(items.size()));
    }

    private boolean rarely(int times) {
      return random.nextInt(times) == 0;
    }

    void advance() {
      rig.now = rig.now.plusSeconds(1 + random.nextInt(400));
      isGrouped ^= rarely(80);
      run(any(List.of("shop", "shop", "shop-2", "audit")));
      for (Description upload : List.copyOf(uploads)) {
        if (!rarely(3)) {
          uploads.remove(upload);
          finished.add(finish(upload));
        }
      }
      if (!finished.isEmpty() && rarely(5)) {
        Catalog.Entry victim = entryOf(any(finished));
        if (random.nextBoolean()) {
          catalog().markDeleted(victim);
        } else if (rarely(3)) {
          catalog().markDamaged(victim);
        }
        needed = Set.copyOf(List.of(victim.id().value(), any(finished).id().value()));
      }
    }

    private void run(String namespace) {
      List<String> claims = CLAIMS.stream().filter(_ -> !rarely(5)).toList();
      Instant taken = rig.now.plusSeconds(rarely(60) ? random.nextInt(-4000, 4000) : 0);
      String schedule = rarely(isGrouped ? 100 : 5) ? "nightly" : "often";
      for (String claim : claims) {
        String name = namespace + "-" + claim;
        if (rarely(20)) {
          volumes.put(name, "reused-" + random.nextInt(3));
        }
        Map<String, String> labels = labels(namespace, claim);
        labels.put(BackupLabelKeys.SCHEDULE, schedule);
        if (isGrouped) {
          labels.put(BackupLabelKeys.GROUP_SIZE, String.valueOf(claims.size()));
        }
        if (rarely(20)) {
          labels.put(BackupLabelKeys.SHARED_WITH, "shop/files");
        }
        Description upload = start(volumes.getOrDefault(name, name), taken, labels);
        if (!rarely(15)) {
          uploads.add(upload);
        }
      }
    }
  }
}
