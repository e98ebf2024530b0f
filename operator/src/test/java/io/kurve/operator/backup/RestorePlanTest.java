package io.kurve.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.core.metadata.BackupLabelKeys;
import io.kurve.operator.api.KurveRestore.Phase;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class RestorePlanTest {
  private final RestorePlan plan = new RestorePlan();
  private String schedule = "often";

  private static Instant time(int run) {
    return Instant.ofEpochSecond(run);
  }

  /** Each member is a volume's name. Its claim's name is the part before any dash. */
  private List<String> find(int run, String... members) {
    return plan.accept(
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
            .toList(),
        Instant.EPOCH);
  }

  private void apply(int run, String... members) {
    assertThat(find(run, members)).isEmpty();
    plan.recordApplied((_, _) -> true);
    plan.skipReplaced();
  }

  private PlannedClaim claim(String name) {
    return Objects.requireNonNull(plan.claims.get("shop/" + name));
  }

  private List<String> wanted() {
    return plan.claims.values().stream()
        .flatMap(claim -> claim.wanted.stream())
        .map(FoundBackup::name)
        .toList();
  }

  @Test
  void aGroupIsFinishedBeforeTheNextUnlessAMemberFails() {
    find(1, "data", "wal");
    find(2, "data", "wal");
    assertThat(wanted()).containsExactly("data@1", "wal@1");
    assertThat(plan.hasAppliedAllFound()).isFalse();

    claim("wal").phase = Phase.Waiting;
    apply(2, "data", "wal");

    assertThat(wanted()).containsExactly("data@2", "wal@2");
    assertThat(plan.hasAppliedAllFound()).isTrue();
  }

  @Test
  void r7TheAppliedGroupOutlastsAStalledMember() {
    apply(1, "data", "wal");
    claim("wal").phase = Phase.Waiting;
    for (int run = 2; run <= 4; run++) {
      find(run, "data", "wal");
      plan.recordApplied((claim, _) -> claim.name.equals("data"));
    }

    assertThat(Stream.of(1, 2, 3, 4).filter(run -> claim("data").needsPoint(time(run), time(4))))
        .as("the kept points")
        .containsExactly(1, 4);
    plan.beginPromotion();
    assertThat(wanted()).containsExactly("data@1", "wal@1");
  }

  @Test
  void r8ANewVolumeAnOlderGroupAndAnEmptyListingChangeNothing() {
    apply(2, "data", "wal");

    assertThat(find(3, "data-recreated", "wal"))
        .as("the refusals")
        .singleElement()
        .asString()
        .contains("another volume");
    assertThat(find(1, "data", "wal"))
        .hasSize(2)
        .allMatch(text -> text.contains("never goes back"));
    assertThat(find(4)).isEmpty();

    assertThat(wanted()).containsExactly("data@2", "wal@2");
  }

  @Test
  void r9OnlyAPromotedCompleteGroupIsBound() {
    apply(1, "data", "left", "wal");
    apply(2, "data", "wal");
    find(3, "data", "joined", "wal");

    plan.beginPromotion();

    assertThat(wanted()).as("the promoted backups").containsExactly("data@2", "wal@2");
    assertThat(claim("left").phase).isEqualTo(Phase.Skipped);
    assertThat(plan.claims.values())
        .map(claim -> claim.task(true, true))
        .hasOnlyElementsOfTypes(RestoreTask.Hold.class, RestoreTask.AwaitPromotion.class);
    claim("data").bindable = true;
    assertThat(claim("data").task(true, true)).isInstanceOf(RestoreTask.Bind.class);
  }

  private static ClaimSearch.Found without(String name, String state) {
    return new ClaimSearch.Found("shop", name, state, false, null);
  }

  @Test
  void aClaimWithoutABackupLeavesThePlanWithItsListing() {
    apply(1, "data");
    plan.accept(List.of(without("new", "incomplete")), Instant.EPOCH);
    assertThat(claim("new").phase).isEqualTo(Phase.Failed);

    find(2);

    assertThat(plan.claims).containsOnlyKeys("shop/data");
  }

  @Test
  void aGroupWithOtherMembersReplacesAClaimOnceItIsApplied() {
    apply(2, "old");
    find(3, "new");
    plan.accept(List.of(without("old", "skipped")), Instant.EPOCH);
    assertThat(wanted()).containsExactly("new@3", "old@2");

    apply(3, "new");
    plan.beginPromotion();

    assertThat(wanted()).containsExactly("new@3");
    assertThat(claim("old").phase).isEqualTo(Phase.Skipped);
  }

  @Test
  void aClaimThatHasLeftIsPromotedWhileItsSuccessorHasNoData() {
    apply(1, "old");
    find(2, "new", "old");
    claim("new").phase = Phase.Waiting;
    find(3, "new");

    plan.beginPromotion();

    assertThat(wanted()).containsExactly("old@1");
    assertThat(claim("new").phase).isEqualTo(Phase.Failed);
  }

  @Test
  void aReplacedClaimIsNotPromotableUntilItJoinsAGroupAgain() {
    apply(1, "old");
    apply(2, "new");
    KubernetesSerialization json = new KubernetesSerialization();
    PlannedClaim stored = new PlannedClaim(claim("old").entry(json, true), json);
    plan.claims.clear();
    plan.add(stored);

    plan.recordApplied((_, _) -> true);
    assertThat(plan.promotable()).isEmpty();

    apply(3, "old");
    assertThat(plan.promotable()).containsExactly(stored);
  }

  @Test
  void anotherSchedulesGroupReplacesNoClaim() {
    apply(1, "data");
    schedule = "daily";
    apply(2, "archive");

    plan.beginPromotion();

    assertThat(wanted()).containsExactly("archive@2", "data@1");
  }

  @Test
  void aFirstCopyContinuesDuringAPromotion() {
    apply(1, "small");
    schedule = "daily";
    find(2, "large");

    plan.beginPromotion();

    assertThat(wanted()).containsExactly("large@2", "small@1");
    assertThat(claim("large").task(true, true)).isInstanceOf(RestoreTask.Follow.class);
  }

  @Test
  void aPromotionFinishesOnlyTheNewestFirstCopyOfASchedule() {
    apply(1, "small");
    schedule = "daily";
    find(2, "old");
    find(3, "new");

    plan.beginPromotion();

    assertThat(wanted()).containsExactly("new@3", "small@1");
    assertThat(claim("old").phase).isEqualTo(Phase.Skipped);
  }

  @Test
  void aTruncatedLogIsNoListing() {
    String log =
        "a notice\n{\"claims\":[{\"namespace\":\"a\",\"name\":\"b\",\"state\":\"skipped\"}],\"warnings\":[]}";

    assertThat(ClaimSearch.parse(log)).isInstanceOf(ClaimSearch.Listing.class);
    for (int length = 0; length < log.length(); length++) {
      assertThat(ClaimSearch.parse(log.substring(0, length)))
          .isInstanceOf(ClaimSearch.NoListing.class);
    }
  }
}
