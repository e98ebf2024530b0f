package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Categories;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Version;
import io.kurve.core.unit.TimeSpan;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Takes snapshots and backups of labelled claims, and copies the metadata (ADR 104). */
@Group(Forms.GROUP)
@Version(Forms.VERSION)
@ShortNames("kvs")
@Categories("kurve")
@AdditionalPrinterColumn(name = "Schedule", jsonPath = ".spec.schedule")
@AdditionalPrinterColumn(name = "Ready", jsonPath = Condition.OF_READY + ".status")
@AdditionalPrinterColumn(
    name = "Last run",
    jsonPath = ".status.lastRun",
    type = AdditionalPrinterColumn.Type.DATE)
@AdditionalPrinterColumn(name = "Message", jsonPath = Condition.OF_READY + ".message")
@ValidationRule(
    value = "self.metadata.name.matches('^[a-z0-9]([-a-z0-9]{0,38}[a-z0-9])?$')",
    message =
        "the name is the prefix of snapshot names: use at most 40 lower-case letters, digits and dashes")
public final class KurveSchedule extends CustomResource<KurveSchedule.Spec, KurveSchedule.Status> {

  private static final long serialVersionUID = 1;

  /** What is wanted. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Spec(
      @JsonPropertyDescription("The name of the KurveCluster.")
          @Default("kurve")
          @Pattern(Forms.SHORT_NAME)
          @Size(max = 63)
          @ValidationRule(
              value = Forms.UNCHANGED,
              message = "a schedule's cluster can't be changed")
          String cluster,
      @JsonPropertyDescription("When to run, in the syntax of a CronJob, such as '0 2 * * *'.")
          @Required
          String schedule,
      @JsonPropertyDescription("The time zone of the schedule, such as Europe/Berlin.")
          @Default("Etc/UTC")
          String timeZone,
      @JsonPropertyDescription("Starts no more runs. A run that has started is completed.")
          @Default("false")
          boolean suspend,
      @JsonPropertyDescription("Takes snapshots without first syncing the volumes on their nodes.")
          @Default("false")
          boolean skipSync,
      @JsonPropertyDescription(
              "Snapshots the selected claims of each namespace at one instant, all or none. A namespace may have 32, of which a shared claim counts twice.")
          @JsonInclude(JsonInclude.Include.NON_DEFAULT)
          boolean groupByNamespace,
      @JsonPropertyDescription(
              "The labels that a claim must have. An empty map selects every bound claim.")
          @Required
          Map<String, String> claimSelector,
      @JsonPropertyDescription(
              "The namespaces of the claims: names, or patterns such as team-*. Defaults to all namespaces.")
          @Size(min = 1)
          @Nullable List<String> namespaces,
      @JsonPropertyDescription(
              "The number of snapshots to keep for each claim. The snapshots of the last backup and of a running one are kept in addition.")
          @Default("7")
          @Min(1)
          @Max(250)
          int keepSnapshots,
      @JsonPropertyDescription(
              "Backs up each snapshot, and the cluster's metadata. If unset, the schedule only takes snapshots.")
          @Nullable Backups backups) {}

  /** Where backups go. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  @ValidationRule(
      value = "!has(self.verifyInterval) || has(self.verify)",
      message = "verifyInterval needs verify")
  public record Backups(
      @JsonPropertyDescription("An entry of the cluster's spec.objectStores.")
          @Required
          @Pattern(Forms.SHORT_NAME)
          String objectStore,
      @JsonPropertyDescription(
              "A Secret in the operator's namespace whose encryption-key encrypts the backups.")
          @Pattern(Forms.OBJECT_NAME)
          @Nullable String encryptionKeySecret,
      @JsonPropertyDescription(
              "The number of complete backups to keep for each claim, and of copies of the metadata.")
          @Default("30")
          @Min(1)
          int keep,
      @JsonPropertyDescription(
              "The age at which a claim's last backup raises the alert KurveBackupTooOld, such as 8d. Defaults to 36h.")
          @Pattern(Forms.AGE)
          @Nullable String maxAge,
      @JsonPropertyDescription(
              "Downloads and checks each claim's new backup before older ones are deleted. A failure raises the alert KurveBackupVerificationFailed.")
          @JsonInclude(JsonInclude.Include.NON_DEFAULT)
          boolean verify,
      @JsonPropertyDescription(
              "The least time from a claim's successful verification to its next, such as 7d. By default, every backup is verified.")
          @Pattern(Forms.AGE)
          @Nullable String verifyInterval) {

    /** The default suits a daily schedule. */
    public Duration ageLimit() {
      return maxAge == null ? Duration.ofHours(36) : TimeSpan.parse(maxAge);
    }
  }

  /** What the runs have achieved. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Status(
      @JsonPropertyDescription("When the last run started.") @Nullable String lastRun,
      @JsonPropertyDescription("The bound claims that the last run matched.")
          List<ClaimStatus> claims,
      @JsonPropertyDescription("When the metadata was last copied to the bucket.")
          @Nullable String lastMetadataCopy,
      @JsonPropertyDescription("Why the last attempt to copy the metadata failed.")
          @Nullable String metadataProblem,
      List<Condition> conditions) {}

  /** How far the last run has come with a claim. */
  public enum ClaimState {
    SnapshotDue,
    BackupDue,
    BackingUp,
    Succeeded,
    Failed,
    NotBackedUp
  }

  /** One claim of a schedule. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record ClaimStatus(
      String namespace,
      String name,
      @JsonPropertyDescription("The volumeHandle of the claim's block volume.")
          @Nullable String handle,
      ClaimState state,
      @JsonPropertyDescription("What is wrong. The next success clears it.")
          @Nullable String problem,
      @JsonPropertyDescription("The newest snapshot, as VOLUME@NAME.")
          @Nullable String lastSnapshot,
      @JsonPropertyDescription("The snapshot that is being backed up.")
          @Nullable String runningBackup,
      @JsonPropertyDescription(
              "The last backup; or the last snapshot, if the schedule has no backups.")
          @Nullable Success lastSuccess,
      @Nullable Failure lastFailure,
      @Nullable Verification lastVerification,
      @JsonPropertyDescription(
              "How far the running backup or its verification is, such as '1 GiB of 4 GiB (25 %)'.")
          @Nullable String progress,
      @JsonPropertyDescription(
              "The number of runs in a row whose snapshot was refused for lack of space. They count towards keepSnapshots.")
          @Nullable Integer refusedRuns,
      @JsonPropertyDescription("Since when the snapshot has been waiting for the volume's sync.")
          @Nullable String syncStarted,
      @Nullable ClaimGroup group) {

    /** A snapshot from before the schedule had backups does not count. */
    public Optional<Instant> timeOfLastBackup() {
      return Optional.ofNullable(lastSuccess)
          .filter(success -> !success.snapshotOnly())
          .map(success -> Instant.parse(success.time()));
    }
  }

  /** The claims that the last run has snapshotted together. */
  public record ClaimGroup(
      int size,
      @JsonPropertyDescription(
              "Whether all backups of the previous group succeeded. No backup is pruned otherwise.")
          boolean followsCompleteGroup) {}

  /** A complete snapshot or backup. */
  @JsonInclude(JsonInclude.Include.NON_DEFAULT)
  public record Success(
      String time,
      String snapshot,
      @JsonPropertyDescription("The schedule had no backups then.") boolean snapshotOnly) {}

  /** The outcome of downloading and checking the backup of a snapshot. */
  public record Verification(String time, String snapshot, boolean passed) {}

  /** A snapshot or backup that was not made. */
  public record Failure(String time, String message) {}
}
