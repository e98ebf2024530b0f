package io.kurve.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.core.metadata.BackupLabelKeys;
import io.kurve.operator.api.KurveRestore.Phase;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class RestorePlanTest {
  private final Set<String> stalled = new HashSet<>();
  private RestorePlan plan = new RestorePlan(List.of());
  private boolean wantsAll;
  private String schedule = "often";

  private static Instant time(int run) {
    return Instant.ofEpochSecond(run);
  }

  /** Each member is a volume's name. Its claim's name is the part before any dash. */
  private List<ListingIntake.Refusal> find(int run, String... members) {
    return accept(
        Stream.of(members)
            .map(volume ->
                new ClaimSearch.Found(
                    "shop",
                    volume.replaceFirst("-.*", ""),
                    "restorable",
                    false,
                    new FoundBackup(
                        volume + run,
                        volume + "@" + run,
                        "complete",
                        null,
                        null,
                        time(run).toString(),
                        1,
                        null,
                        Map.of(
                            BackupLabelKeys.SCHEDULE,
                            schedule,
                            BackupLabelKeys.GROUP_SIZE,
                            String.valueOf(members.length)),
                        null,
                        "first")))
            .toList());
  }

  private List<ListingIntake.Refusal> accept(List<ClaimSearch.Found> found) {
    ListingIntake intake =
        ListingIntake.of(plan, found, claim -> stalled.contains(claim.name()), Instant.EPOCH);
    plan = intake.plan();
    wantsAll = intake.wantsAll();
    return intake.refusals();
  }

  private void promote() {
    plan = plan.selectForPromotion(claim -> Optional.of(claim.name()));
  }

  private void deleteChild(String name) {
    plan =
        plan.forgetDeleted(
            claim -> !claim.name().equals(name), new RestoreMode.Following(Optional.empty()));
  }

  private void giveUp(String name) {
    plan = plan.giveUp(claim -> claim.name().equals(name));
  }

  private void apply(int run, String... members) {
    assertThat(find(run, members)).isEmpty();
    plan = plan.recordApplied((_, _) -> true).skipReplaced();
  }

  private PlannedClaim claim(String name) {
    return plan.claims().stream()
        .filter(claim -> claim.name().name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private List<String> wanted() {
    return plan.claims().stream()
        .flatMap(claim -> claim.wanted().stream())
        .map(FoundBackup::name)
        .toList();
  }

  @Test
  void aGroupIsFinishedBeforeTheNextUnlessAMemberFails() {
    find(1, "data", "wal");
    find(2, "data", "wal");
    assertThat(wanted()).containsExactly("data@1", "wal@1");
    assertThat(wantsAll).isFalse();

    stalled.add("wal");
    apply(2, "data", "wal");

    assertThat(wanted()).containsExactly("data@2", "wal@2");
    assertThat(wantsAll).isTrue();
  }

  @Test
  void r7TheAppliedGroupOutlastsAStalledMember() {
    apply(1, "data", "wal");
    stalled.add("wal");
    for (int run = 2; run <= 4; run++) {
      find(run, "data", "wal");
      plan = plan.recordApplied((claim, _) -> claim.name().equals("data"));
    }

    assertThat(Stream.of(1, 2, 3, 4).filter(run -> claim("data").needsPoint(time(run), time(4))))
        .as("the kept points")
        .containsExactly(1, 4);
    promote();
    assertThat(wanted()).containsExactly("data@1", "wal@1");
  }

  @Test
  void r8ANewVolumeAnOlderGroupAndAnEmptyListingChangeNothing() {
    apply(2, "data", "wal");

    assertThat(find(3, "data-recreated", "wal"))
        .as("the refusals")
        .singleElement()
        .isInstanceOf(ListingIntake.Refusal.OtherVolume.class);
    assertThat(find(1, "data", "wal"))
        .hasSize(2)
        .hasOnlyElementsOfType(ListingIntake.Refusal.OlderBackup.class);
    assertThat(find(4)).isEmpty();

    assertThat(wanted()).containsExactly("data@2", "wal@2");
  }

  @Test
  void aStandbyBehindABackupFromTheFutureGoesOnWithoutItsChild() {
    apply(Integer.MAX_VALUE, "data");

    assertThat(find(2, "data"))
        .singleElement()
        .isInstanceOf(ListingIntake.Refusal.FutureBackup.class);
    deleteChild("data");

    assertThat(find(2, "data")).isEmpty();
    assertThat(wanted()).containsExactly("data@2");
  }

  @Test
  void r9OnlyAPromotedCompleteGroupIsBound() {
    apply(1, "data", "left", "wal");
    apply(2, "data", "wal");
    find(3, "data", "joined", "wal");

    promote();

    assertThat(wanted()).as("the promoted backups").containsExactly("data@2", "wal@2");
    assertThat(claim("left").state()).isInstanceOf(PlannedState.Skipped.class);
    assertThat(plan.claims())
        .map(claim -> claim.task(claim.name()))
        .hasOnlyElementsOfTypes(RestoreTask.Hold.class, RestoreTask.AwaitPromotion.class);
    plan = plan.recordPromoted(plan.wantedGroups().getFirst());
    assertThat(claim("data").task(new ClaimName("shop", "any")))
        .isInstanceOf(RestoreTask.Bind.class);
  }

  private static ClaimSearch.Found without(String name, String state) {
    return new ClaimSearch.Found("shop", name, state, false, null);
  }

  @Test
  void aClaimWithoutABackupLeavesThePlanWithItsListing() {
    apply(1, "data");
    accept(List.of(without("new", "incomplete")));
    assertThat(claim("new").state()).isInstanceOf(PlannedState.NoBackup.class);

    find(2);

    assertThat(plan.claims()).containsExactly(claim("data"));
  }

  @Test
  void aGroupWithOtherMembersReplacesAClaimOnceItIsApplied() {
    apply(2, "old");
    find(3, "new");
    accept(List.of(without("old", "skipped")));
    assertThat(wanted()).containsExactly("new@3", "old@2");

    apply(3, "new");
    promote();

    assertThat(wanted()).containsExactly("new@3");
    assertThat(claim("old").state()).isInstanceOf(PlannedState.Skipped.class);
  }

  @Test
  void aClaimThatHasLeftIsPromotedWhileItsSuccessorHasNoData() {
    apply(1, "old");
    find(2, "new", "old");
    stalled.add("new");
    find(3, "new");

    promote();

    assertThat(wanted()).containsExactly("old@1");
    assertThat(claim("new").state()).isInstanceOf(PlannedState.NoBackup.class);
  }

  @Test
  void r9AReplacedClaimIsPromotedOnlyOnceItsSuccessorIsGivenUp() {
    apply(1, "old");
    apply(2, "new");
    deleteChild("new");
    find(3);
    assertThat(plan.promotable()).isEmpty();
    assertThat(plan.awaited()).containsExactly(claim("new"));

    giveUp("new");
    promote();

    assertThat(wanted()).containsExactly("old@1");
  }

  @Test
  void aReplacedClaimIsPromotableWhenItJoinsAGroupAgain() {
    apply(1, "old");
    apply(2, "new");
    deleteChild("new");

    apply(3, "old");

    assertThat(plan.promotable()).flatMap(ClaimGroup::members).containsExactly(claim("old"));
  }

  @Test
  void r9AGroupWithoutAMembersDataWaitsUntilThatMemberIsGivenUp() {
    apply(1, "data", "wal");
    deleteChild("wal");
    find(2, "data", "wal");
    promote();
    assertThat(wanted()).containsExactly("data@2", "wal@2");

    giveUp("wal");
    promote();

    assertThat(wanted()).containsExactly("data@1");
    assertThat(plan.wantedGroups()).singleElement().matches(ClaimGroup::isComplete);
  }

  @Test
  void givingUpTheNewestGroupReturnsToAllOfTheOlderOne() {
    apply(1, "data", "wal");
    apply(2, "new");
    promote();
    plan = plan.watchLeftOut(claim -> claim.name().equals("data"), _ -> Optional.empty());

    giveUp("new");
    promote();

    assertThat(wanted()).containsExactly("data@1", "wal@1");
  }

  @Test
  void everyStateSurvivesTheStoredStatus() {
    apply(1, "data");
    FoundBackup old = claim("data").wanted().orElseThrow();
    find(2, "data");
    FoundBackup next = claim("data").wanted().orElseThrow();
    PlannedState.Applied replaced = new PlannedState.Applied(old, true);
    Optional<String> volume = Optional.of("restore-1");
    KubernetesSerialization json = new KubernetesSerialization();

    Map.<RestoreMode, List<PlannedState>>of(
            new RestoreMode.Restoring(),
            List.of(
                new PlannedState.Reserving(old),
                new PlannedState.Copying(old),
                new PlannedState.Bound(old, Optional.empty()),
                new PlannedState.NoBackup(false)),
            new RestoreMode.Following(Optional.empty()),
            List.of(
                new PlannedState.Queued(),
                new PlannedState.FirstCopy(old),
                new PlannedState.Updating(next, replaced),
                new PlannedState.Current(old.withMissing(true)),
                new PlannedState.Skipped(Optional.of(replaced), false)),
            new RestoreMode.Promoting("now"),
            List.of(
                new PlannedState.Promoting(old, volume),
                new PlannedState.Promoted(old, volume),
                new PlannedState.Bound(old, volume),
                new PlannedState.Skipped(Optional.empty(), true),
                new PlannedState.NoBackup(true)))
        .forEach((mode, states) ->
            assertThat(states.stream().map(claim("data")::in))
                .allSatisfy(claim ->
                    assertThat(PlannedClaim.of(claim.entry(mode, Phase.Standby, json), mode, json))
                        .isEqualTo(claim)));
  }

  @Test
  void anotherSchedulesGroupReplacesNoClaim() {
    apply(1, "data");
    schedule = "daily";
    apply(2, "archive");

    promote();

    assertThat(wanted()).containsExactly("archive@2", "data@1");
  }

  @Test
  void aFirstCopyContinuesDuringAPromotion() {
    apply(1, "small");
    schedule = "daily";
    find(2, "large");

    promote();

    assertThat(wanted()).containsExactly("large@2", "small@1");
    assertThat(claim("large").task(new ClaimName("shop", "any")))
        .isInstanceOf(RestoreTask.Follow.class);
  }

  @Test
  void aPromotionFinishesOnlyTheNewestFirstCopyOfASchedule() {
    apply(1, "small");
    schedule = "daily";
    find(2, "old");
    find(3, "new");

    promote();

    assertThat(wanted()).containsExactly("new@3", "small@1");
    assertThat(claim("old").state()).isInstanceOf(PlannedState.Skipped.class);
  }

  @Test
  void aTruncatedLogIsNoListing() {
    String log =
        "a notice\n{\"claims\":[{\"namespace\":\"a\",\"name\":\"b\",\"state\":\"skipped\"}],\"warnings\":[]}";

    assertThat(ClaimSearch.parse(log))
        .isInstanceOfSatisfying(
            ClaimSearch.Listing.class, listing -> assertThat(listing.missing()).isEmpty());
    for (int length = 0; length < log.length(); length++) {
      assertThat(ClaimSearch.parse(log.substring(0, length)))
          .isInstanceOf(ClaimSearch.NoListing.class);
    }
  }
}
