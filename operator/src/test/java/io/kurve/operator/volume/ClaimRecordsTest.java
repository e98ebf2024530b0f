package io.kurve.operator.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.SavedClaim;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ClaimRecordsTest {
  private static SavedClaim claim(String name, String stamp) {
    return new SavedClaim(SavedClaim.Kind.VOLUME, "shop", name, stamp, false, "{}");
  }

  @Test
  void rule61AnEmptyKubernetesErasesOnlyTheRecordsOfItsOwnStamp() {
    ClaimRecords.Plan plan =
        ClaimRecords.plan(
            List.of(
                claim("deleted", "now"),
                claim("purged", "old"),
                claim("refused", "old"),
                claim("restored", "old")),
            List.of(claim("new", "now")),
            "now",
            record ->
                switch (record.name()) {
                  case "purged" -> new RestoreOutcome.Settled();
                  case "refused" -> new RestoreOutcome.Pending("a policy");
                  default -> new RestoreOutcome.Reserved();
                });

    assertThat(plan.records().values())
        .as("the records that remain")
        .containsExactly(
            claim("new", "now"),
            claim("refused", "old").reservedIn("old"),
            claim("restored", "old").reservedIn("now"));
    assertThat(plan.waiting())
        .containsExactly("volume shop/refused (a policy)", "volume shop/restored");
  }

  @Test
  void aRecordThatIsTooLargeIsNamedAndHoldsUpNoOther() {
    SavedClaim large =
        new SavedClaim(
            SavedClaim.Kind.SNAPSHOT,
            "shop",
            "large",
            "now",
            false,
            "x".repeat(SavedClaim.MAX_DETAILS_BYTES + 1));

    ClaimRecords.Plan plan =
        ClaimRecords.plan(
            List.of(),
            List.of(large, claim("small", "now")),
            "now",
            _ -> new RestoreOutcome.Settled());

    assertThat(plan.records().values()).containsExactly(claim("small", "now"));
    assertThat(plan.saved().holds()).isFalse();
    assertThat(plan.saved().message()).endsWith(": snapshot shop/large");
  }
}
