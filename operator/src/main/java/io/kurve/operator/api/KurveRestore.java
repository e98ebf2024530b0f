package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Categories;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Version;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Restores a claim's backup or recovery point into a new claim, once (ADR 104). */
@Group(Forms.GROUP)
@Version(Forms.VERSION)
@ShortNames("kvr")
@Categories("kurve")
@AdditionalPrinterColumn(name = "Phase", jsonPath = ".status.phase")
@AdditionalPrinterColumn(name = "Taken", jsonPath = ".status.taken")
@AdditionalPrinterColumn(name = "Message", jsonPath = Condition.OF_READY + ".message")
@AdditionalPrinterColumn(name = "Backup", jsonPath = ".status.backup", priority = 1)
@ValidationRule(
    value = "self.spec == oldSelf.spec",
    message = "a restore can't be changed: delete it, and create another")
public final class KurveRestore extends CustomResource<KurveRestore.Spec, KurveRestore.Status>
    implements Namespaced {

  private static final long serialVersionUID = 1;

  private static final String OTHER_NAMESPACE =
      " Defaults to the namespace of this object. Only a restore in the operator's namespace may name another.";

  /** What is wanted. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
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
      @JsonPropertyDescription("The claim to create. It must not exist.")
          @Nullable Target target) {}

  /** The claim that was backed up. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Source(
      @JsonPropertyDescription("The name of the claim that was backed up.")
          @Required
          @Pattern(Forms.OBJECT_NAME)
          String claim,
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
          @Nullable Boolean recoveryPoint) {}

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

  /** Completed and Failed are final. */
  public enum Phase {
    Waiting,
    Restoring,
    Completed,
    Failed
  }

  /** For display. Tenants may be able to write it, so it never chooses what is restored. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Status(
      Phase phase,
      @JsonPropertyDescription("The chosen backup, as VOLUME@NAME.") @Nullable String backup,
      @JsonPropertyDescription("When the backup's snapshot was taken.") @Nullable String taken,
      @JsonPropertyDescription(
              "How much is copied, such as '1 GiB of 4 GiB (25 %)', while the copy runs.")
          @Nullable String progress,
      List<Condition> conditions) {}
}
