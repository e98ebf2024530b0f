package io.kurve.operator.rollout;

import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.FormatUpgrade;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.Reason;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.engine.Engine;
import io.kurve.operator.kubernetes.Finding;
import io.kurve.operator.reconcile.Reconciliation;
import io.kurve.operator.reconcile.Report;
import java.util.Optional;

/**
 * Raises a cluster's format to {@code spec.formatVersion}, as the last step of a rollout.
 *
 * <p>The operator of the last release with format 1 can't read a status that has an unknown field
 * or reason. That operator can be put back until the format rises, so this class uses only reasons
 * that it knows, and leaves {@code status.formatVersion} out for format 1.
 */
public final class Formats {

  private Formats() {}

  /** An MDS that does not know the call is of the release with format 1. */
  public static Answer<Integer> ask(Engine engine) {
    Answer<Integer> answer =
        Answer.of(engine.formatUpgrade().format().thenApply(ClusterFormat::version));
    return answer.isUnsupported()
        ? new Answer<>(Optional.of(ClusterFormat.FIRST), Optional.empty())
        : answer;
  }

  /** For fields of the spec that have no effect in a cluster of format 1. */
  public static Finding neededBy(String fields) {
    return Finding.not(
        Reason.Refused,
        "%s need format 2, and the cluster has format 1 — set spec.formatVersion to 2; older images can't be used afterwards"
            .formatted(fields));
  }

  /**
   * @param rollout holds when all pods match the spec
   * @return the finding of the rollout, or else of an upgrade that is not done
   */
  public static Finding follow(
      Reconciliation reconciliation, Answer<Integer> answer, Finding rollout, Report report) {
    FormatUpgrade mds = reconciliation.engine().formatUpgrade();
    Optional<Integer> known = answer.value();
    Integer wanted = reconciliation.spec().formatVersion();
    if (known.isEmpty()) {
      return !rollout.holds() || wanted == null || wanted <= lastKnown(report)
          ? rollout
          : waits(report, lastKnown(report), wanted, answer.trouble());
    }
    int version = known.get();
    if (wanted != null && wanted > ClusterFormat.FIRST && wanted <= version) {
      showReached(report, version);
      return rollout;
    }
    if (wanted == null || wanted == version) {
      show(report, version);
      return rollout;
    }
    if (wanted < version) {
      show(report, version);
      Finding refused =
          Finding.not(
              Reason.Refused,
              "the cluster has format %d, which can't be lowered to %d — remove spec.formatVersion"
                  .formatted(version, wanted));
      report.find(ClusterConditions.FORMAT_UP_TO_DATE, refused);
      return rollout.holds() ? refused : rollout;
    }
    if (!rollout.holds()) {
      waits(report, version, wanted, "the rollout is not complete");
      return rollout;
    }
    Answer<ClusterFormat> raised = Answer.of(mds.upgradeFormat(wanted));
    if (raised.value().isPresent()) {
      showReached(report, wanted);
      return rollout;
    }
    return waits(
        report,
        version,
        wanted,
        raised.isUnsupported()
            ? "the cluster's image is too old — use a newer image"
            : raised.trouble());
  }

  private static int lastKnown(Report report) {
    return report.formatVersion == null ? ClusterFormat.FIRST : report.formatVersion;
  }

  private static void show(Report report, int version) {
    report.formatVersion = version == ClusterFormat.FIRST ? null : version;
    report.find(
        ClusterConditions.FORMAT_UP_TO_DATE,
        version >= ClusterFormat.NEWEST
            ? Finding.good(describe(version))
            : Finding.not(Reason.NotSelected, describe(version)));
  }

  /** Scripts ask for a format and wait for the condition, even if a newer format exists. */
  private static void showReached(Report report, int version) {
    report.formatVersion = version;
    report.find(ClusterConditions.FORMAT_UP_TO_DATE, Finding.good(describe(version)));
  }

  private static String describe(int version) {
    String has = "the cluster has format " + version;
    if (version >= ClusterFormat.NEWEST) {
      return has;
    }
    return "%s — for %s, set spec.formatVersion to %d; older images can't be used afterwards"
        .formatted(
            has,
            switch (version) {
              case ClusterFormat.FIRST -> "snapshots, backups and pools";
              case ClusterFormat.WITH_SNAPSHOTS -> "smaller snapshots and rate limits";
              default -> "copies of the metadata on the disks";
            },
            ClusterFormat.NEWEST);
  }

  private static Finding waits(Report report, int version, int wanted, String cause) {
    Finding finding =
        Finding.not(
            Reason.RollWaits,
            "the upgrade from format %d to %d is waiting: %s".formatted(version, wanted, cause));
    report.find(ClusterConditions.FORMAT_UP_TO_DATE, finding);
    return finding;
  }
}
