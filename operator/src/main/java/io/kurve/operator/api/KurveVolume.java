package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Categories;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Version;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A volume: one that a user asks for, or the image of one that was made in another way. */
@Group(Forms.GROUP)
@Version(Forms.VERSION)
@ShortNames("kvv")
@Categories("kurve")
@AdditionalPrinterColumn(name = "Size", jsonPath = ".status.size")
@AdditionalPrinterColumn(name = "Used", jsonPath = ".status.used")
@AdditionalPrinterColumn(name = "Pool", jsonPath = ".spec.pool")
@AdditionalPrinterColumn(name = "Node", jsonPath = ".status.attachedTo")
@AdditionalPrinterColumn(name = "Ready", jsonPath = Condition.OF_READY + ".status")
@AdditionalPrinterColumn(name = "Health", jsonPath = Condition.OF_READY + ".reason")
@AdditionalPrinterColumn(name = "Kind", jsonPath = ".status.kind", priority = 1)
@AdditionalPrinterColumn(name = "Handle", jsonPath = ".status.handle", priority = 1)
@AdditionalPrinterColumn(name = "Message", jsonPath = Condition.OF_READY + ".message", priority = 1)
@ValidationRule(
    value = "size(self.metadata.name) <= 63",
    message = "a volume's name must have at most 63 characters")
@ValidationRule(
    value =
        "!quantity(self.spec.size).isLessThan(quantity(oldSelf.spec.size)) || has(oldSelf.status)"
            + " && oldSelf.status.conditions.exists(one, one.reason == 'Refused') &&"
            + " !(has(oldSelf.status.size) &&"
            + " quantity(self.spec.size).isLessThan(quantity(oldSelf.status.size)))",
    message = "a volume can only grow; a size that was refused can be reset to status.size")
public final class KurveVolume extends CustomResource<KurveVolume.Spec, KurveVolume.Status> {

  private static final long serialVersionUID = 1;

  /** On those that only show a volume: changing or deleting them does nothing to it. */
  public static final String MIRROR = "kurve.io/mirror-of";

  /** What is wanted. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  @ValidationRule(
      value =
          "has(self.masterKey) ? has(oldSelf.masterKey) && self.masterKey == oldSelf.masterKey : !has(oldSelf.masterKey)",
      message = "masterKey can't be changed after the volume is created")
  public record Spec(
      @JsonPropertyDescription(
              "The name of a KurvePool: CLUSTER for the pool default, or else CLUSTER.POOL.")
          @Required
          @ValidationRule(value = Forms.UNCHANGED, message = "a volume's pool can't be changed")
          String pool,
      @JsonPropertyDescription("The volume's size, rounded up to a multiple of 16Mi.")
          @Required
          @Pattern("^[1-9][0-9]{0,8}(Mi|Gi|Ti)$")
          @Size(max = 16)
          String size,
      @JsonPropertyDescription("Whether several nodes can attach the volume at the same time.")
          @Default("false")
          @ValidationRule(
              value = Forms.UNCHANGED,
              message = "shared can't be changed after the volume is created")
          boolean shared,
      @JsonPropertyDescription(
              "What happens to the volume when this object is deleted. Retain keeps the volume;"
                  + " Delete moves it to the recycle bin.")
          @Default("Retain")
          DeletionPolicy deletionPolicy,
      @JsonPropertyDescription(
              "Encrypts the volume with this entry of the cluster's spec.masterKeys.")
          @Size(max = 63)
          @Pattern(Forms.SHORT_NAME)
          @Nullable String masterKey) {}

  /** What becomes of the volume when its object is deleted. */
  public enum DeletionPolicy {
    Retain,
    Delete
  }

  /** What the object stands for. */
  public enum Kind {
    BlockVolume,
    SharedFileSystem
  }

  /** As the MDS said last. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Status(
      @JsonPropertyDescription("The volumeHandle to use in a PersistentVolume for this volume.")
          @Nullable String handle,
      @Nullable Kind kind,
      @Size(max = 32) @Nullable String size,
      @JsonPropertyDescription(
              "The used space. For a block volume, it is the data that the volume and its snapshots hold.")
          @Nullable String used,
      @JsonPropertyDescription("The nodes that have it attached or mounted.")
          @Nullable String attachedTo,
      List<Condition> conditions) {}
}
