package io.kurve.operator.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Claim;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.operator.api.KurveSchedule;
import io.kurve.operator.cluster.FileSystemFixture;
import io.kurve.operator.metrics.Inventory.Binding;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The claims that a cluster's MDS is told. */
class ClaimAnnouncementsTest {
  private static final String OURS = "00000000-0000-0000-0000-000000000001:";
  private static final String OTHER = "00000000-0000-0000-0000-000000000002:";

  private static final String NIGHTLY =
      """
      metadata: {name: nightly}
      spec: {cluster: kurve, backups: {objectStore: vault}}
      status:
        claims:
          - {namespace: shop, name: data, handle: "%1$s1", lastSuccess: {time: "2026-11-02T22:00:00Z"}}
          - {namespace: shop, name: new, handle: "%1$s2", problem: %2$s, lastSuccess: {time: "2026-11-02T22:00:00Z", snapshotOnly: true}}
          - {namespace: shop, name: deleted, handle: "%1$s1"}
          - {namespace: shop, name: files, state: NotBackedUp}
      """
          .formatted(OURS, "x".repeat(600));

  @Test
  void aClusterGetsItsOwnClaimsWithTheirBackups() {
    Inventory inventory =
        new Inventory(
            Map.of(
                "kurve", Map.of(OURS + 1, "a", OURS + 2, "b", OURS + "fs:3", "c"),
                "other", Map.of(OTHER + 1, "d")),
            List.of(
                new Binding(OURS + 1, "shop", "data", Instant.EPOCH),
                new Binding(OURS + 2, "shop", "new", Instant.EPOCH),
                new Binding(OURS + "fs:3", "shop", "files", Instant.EPOCH),
                new Binding(OTHER + 1, "shop", "elsewhere", Instant.EPOCH),
                new Binding("mistyped", "shop", "static", Instant.EPOCH)),
            Stream.of(
                    NIGHTLY,
                    NIGHTLY.replace(", backups: {objectStore: vault}", ""),
                    NIGHTLY.substring(0, NIGHTLY.indexOf("status")))
                .map(text -> new KubernetesSerialization().unmarshal(text, KurveSchedule.class))
                .toList(),
            List.of());
    Claim.Backup succeeded =
        new Claim.Backup(
            "nightly", Optional.of(Instant.parse("2026-11-02T22:00:00Z")), Optional.empty());
    Claim.Backup failed =
        new Claim.Backup("nightly", Optional.empty(), Optional.of("x".repeat(500) + "…"));

    assertThat(ClaimAnnouncements.claimsOf("kurve", inventory))
        .containsExactly(
            new Claim(new VolumeId(1), "shop", "data", List.of(succeeded)),
            new Claim(new VolumeId(2), "shop", "new", List.of(failed)),
            new Claim(new VolumeId(3), "shop", "files", List.of()));
  }

  @Test
  void aClaimFollowsTheRollbackOfItsFileSystem() {
    Claim block = new Claim(new VolumeId(1), "shop", "data", List.of());
    List<SharedFileSystem> fileSystems =
        List.of(
            FileSystemFixture.of(3, State.RETAINED, Optional.empty(), List.of()),
            FileSystemFixture.of(9, State.READY, Optional.empty(), List.of(3L)));

    assertThat(
            ClaimAnnouncements.afterRollbacks(
                List.of(block, new Claim(new VolumeId(3), "shop", "files", List.of())),
                fileSystems))
        .containsExactly(block, new Claim(new VolumeId(9), "shop", "files", List.of()));
  }
}
