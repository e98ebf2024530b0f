package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Categories;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Version;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Restores one claim (ADR 104), or whole namespaces at once or as a standby (ADR 213). */
@Group(Forms.GROUP)
@Version(Forms.VERSION)
@ShortNames("kvr")
@Categories("kurve")
@AdditionalPrinterColumn(name = "Phase", jsonPath = ".status.phase")
@AdditionalPrinterColumn(name = "Taken", jsonPath = ".status.taken")
@AdditionalPrinterColumn(name = "Message", jsonPath = Condition.OF_READY + ".message")
@AdditionalPrinterColumn(name = "Backup", jsonPath = ".status.backup", priority = 1)
@ValidationRule(
    value =
        "self.spec == oldSelf.spec || (has(self.spec.standby) && has(oldSelf.spec.standby)"
            + " && self.spec.cluster == oldSelf.spec.cluster && self.spec.objectStore == oldSelf.spec.objectStore"
            + " && has(self.spec.target) == has(oldSelf.spec.target)"
            + " && (!has(self.spec.target) || (self.spec.target == oldSelf.spec.target && self.spec.source.namespaces == oldSelf.spec.source.namespaces))"
            + " && (has(self.spec.promote) || !has(oldSelf.spec.promote)))",
    message =
        "a restore can't be changed, except for a standby's source, maxAge, encryptionKeySecret and promote: create another under a new name, and then delete this one")
public final class KurveRestore extends CustomResource<KurveRestore.Spec, KurveRestore.Status>
    implements Namespaced {

  /** The condition of a standby that is false while something holds up a promotion. */
  public static final String PROMOTABLE = "Promotable";

  private static final long serialVersionUID = 1;

  private static final String OTHER_NAMESPACE =
      " Defaults to the namespace of this object. Only a restore in the operator's namespace may name another.";

  /** What is wanted. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  @ValidationRule(
      value = "has(self.source.namespaces) || !has(self.standby)",
      message = "standby needs source.namespaces")
  @ValidationRule(
      value =
          "!has(self.source.namespaces) || !has(self.target) || (size(self.source.namespaces) == 1 && self.source.namespaces[0].matches('^[-a-z0-9]+$')"
              + " && !has(self.target.claim) && !has(self.target.storageClassName) && !has(self.target.size) && !has(self.target.allowPlaintext))",
      message =
          "with source.namespaces, target can only give another namespace to a single one that is named without a pattern")
  @ValidationRule(
      value = "has(self.standby) || !has(self.promote)",
      message = "promote needs standby")
  public record Spec(
      @JsonPropertyDescription("The KurveCluster that gets the new volume.")
          @Default("kurve")
          @Pattern(Forms.SHORT_NAME)
          String cluster,
      @JsonPropertyDescription("The entry of the cluster's spec.objectStores that has the backup.")
          @Required
          @Pattern(Forms.SHORT_NAME)
          String objectStore,
      @JsonPropertyDescription(
              "A Secret in the operator's namespace whose encryption-key decrypts the backup.")
          @Pattern(Forms.OBJECT_NAME)
          @Nullable String encryptionKeySecret,
      @Required Source source,
      @JsonPropertyDescription("The claim to create. It must not exist.") @Nullable Target target,
      @JsonPropertyDescription(
              "Keeps applying new backups of source.namespaces. The claims stay Pending until the promotion.")
          @Nullable Standby standby,
      @JsonPropertyDescription(
              "Ends the standby, and binds its claims. Newest first applies the newest backups, and so needs the object store. Now uses the data that is already applied.")
          @Nullable Promote promote) {}

  /** How a standby is watched. */
  public record Standby(
      @JsonPropertyDescription(
              "The age of the applied data that raises the alert KurveStandbyTooOld.")
          @Default("15m")
          @Pattern(Forms.AGE)
          String maxAge) {}

  /** Which data a promotion uses. */
  public enum Promote {
    Newest,
    Now
  }

  /** The claim that was backed up. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  @ValidationRule(
      value = "has(self.claim) != has(self.namespaces)",
      message = "give either claim or namespaces")
  @ValidationRule(
      value =
          "has(self.namespaces) ? !has(self.__namespace__) && !has(self.recoveryPoint) : !has(self.clusterId) && !has(self.schedule)",
      message = "namespace and recoveryPoint need claim; clusterId and schedule need namespaces")
  public record Source(
      @JsonPropertyDescription("The name of the claim that was backed up.")
          @Pattern(Forms.OBJECT_NAME)
          @Nullable String claim,
      @JsonPropertyDescription("The namespace of that claim." + OTHER_NAMESPACE)
          @Pattern(Forms.SHORT_NAME)
          @Nullable String namespace,
      @JsonPropertyDescription(
              "Restores the newest backup whose snapshot was taken at or before this time, such as 2030-01-31T12:00:00Z. Defaults to the newest backup.")
          @Pattern(
              "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[-+][0-9]{2}:[0-9]{2})$")
          @Nullable String asOf,
      @JsonPropertyDescription(
              "Imports a recovery point of a shared claim from the object store that has its data, instead of restoring a backup. It needs target.storageClassName.")
          @Nullable Boolean recoveryPoint,
      @JsonPropertyDescription(
              "Instead of claim: restores all claims of these namespaces, given as names or patterns such as team-*. Only a restore in the operator's namespace may do so.")
          @Size(min = 1, max = 256)
          @Nullable List<String> namespaces,
      @JsonPropertyDescription(
              "With namespaces: uses only the backups of the cluster that had this status.clusterId.")
          @Pattern("^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$")
          @Nullable String clusterId,
      @JsonPropertyDescription("With namespaces: uses only the backups of this KurveSchedule.")
          @Pattern(Forms.SHORT_NAME)
          @Nullable String schedule) {
    /** For a restore of one claim. */
    public String onlyClaim() {
      return Objects.requireNonNull(claim);
    }
  }

  /** The new claim. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Target(
      @JsonPropertyDescription("The name of the new claim. Defaults to source.claim.")
          @Pattern(Forms.OBJECT_NAME)
          @Nullable String claim,
      @JsonPropertyDescription("The namespace of the new claim." + OTHER_NAMESPACE)
          @Pattern(Forms.SHORT_NAME)
          @Nullable String namespace,
      @JsonPropertyDescription(
              "A class of Kurve's, for the kind of volume that was backed up. Defaults to the class of the old claim.")
          @Pattern(Forms.OBJECT_NAME)
          @Nullable String storageClassName,
      @JsonPropertyDescription(
              "The size that the new claim requests, for a backup that has not recorded it. It must round up to the size of the backup's volume.")
          @Pattern("^[0-9]{1,15}([.][0-9]{1,9})?([KMGT]i|[kMGT])?$")
          @Nullable String size,
      @JsonPropertyDescription(
              "Allows the backup of an encrypted volume to be restored with a class that has no masterKey.")
          @Nullable Boolean allowPlaintext) {}

  /** Completed and Failed are final. Only an entry of {@code status.claims} can be Skipped. */
  public enum Phase {
    Waiting,
    Restoring,
    Completed,
    Failed,
    Standby,
    Skipped
  }

  /** Tenants may be able to write it, so it chooses backups only in the operator's namespace. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Status(
      Phase phase,
      @JsonPropertyDescription("The chosen backup, as VOLUME@NAME.") @Nullable String backup,
      @JsonPropertyDescription(
              "When the backup's snapshot was taken; for several claims, the oldest such time.")
          @Nullable String taken,
      @JsonPropertyDescription(
              "How much is copied, such as '1 GiB of 4 GiB (25 %)', while the copy runs.")
          @Nullable String progress,
      List<Condition> conditions,
      @JsonPropertyDescription("The claims of source.namespaces.")
          @Nullable List<ClaimEntry> claims,
      @JsonPropertyDescription(
              "The damaged or unreadable backups that the search has passed over, or why a standby's last search has failed.")
          @Nullable String warning,
      @JsonPropertyDescription("When the standby stopped following its backups.")
          @Nullable String promotionStarted) {}

  /** One claim of a restore of namespaces. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record ClaimEntry(
      String namespace,
      String name,
      Phase phase,
      @JsonPropertyDescription("When the snapshot of the restored or applied backup was taken.")
          @Nullable String taken,
      @JsonPropertyDescription("When a search first found the claim.") String found,
      @JsonPropertyDescription("The operator's record of the backup to restore.")
          @Nullable String wanted,
      @JsonPropertyDescription("The operator's record of the backup that a promotion would use.")
          @Nullable String applied,
      @JsonPropertyDescription("Whether a newer group without this claim has been applied.")
          @JsonInclude(JsonInclude.Include.NON_DEFAULT)
          boolean replaced,
      @JsonPropertyDescription("The block volume that is being promoted.") @Nullable String volume,
      @JsonPropertyDescription(
              "Whether the rest of the claim's group allows it to be bound. A claim that is not restored may get an empty volume once its Pending claim is deleted.")
          @JsonInclude(JsonInclude.Include.NON_DEFAULT)
          boolean bindable) {}
}
