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
@AdditionalPrinterColumn(name = "Handle", jsonPath = ".status.handle", priority = 1)
@AdditionalPrinterColumn(name = "Message", jsonPath = Condition.OF_READY + ".message", priority = 1)
@ValidationRule(
    value = "size(self.metadata.name) <= 63",
    message = "a volume's name has at most 63 characters")
@ValidationRule(
    value =
        "!quantity(self.spec.size).isLessThan(quantity(oldSelf.spec.size))"
            + " || has(oldSelf.status) && oldSelf.status.conditions.exists(one, one.reason == 'Refused')"
            + " && !(has(oldSelf.status.size) && quantity(self.spec.size).isLessThan(quantity(oldSelf.status.size)))",
    message = "a volume only grows; a size that was refused can be taken back to status.size")
public final class KurveVolume extends CustomResource<KurveVolume.Spec, KurveVolume.Status> {

  private static final long serialVersionUID = 1;

  /** On those that only show a volume: changing or deleting them does nothing to it. */
  public static final String MIRROR = "kurve.io/mirror-of";

  /** What is wanted. */
  public record Spec(
      @JsonPropertyDescription("A KurvePool; each is called as its cluster is.")
          @Required
          @ValidationRule(value = Forms.UNCHANGED, message = "a volume stays in its pool")
          String pool,
      @JsonPropertyDescription("Rounded up to 16Mi.")
          @Required
          @Pattern("^[1-9][0-9]{0,8}(Mi|Gi|Ti)$")
          @Size(max = 16)
          String size,
      @JsonPropertyDescription("Several nodes can have it at once.")
          @Default("false")
          @ValidationRule(
              value = Forms.UNCHANGED,
              message = "a volume is shared or not from its making on")
          boolean shared,
      @JsonPropertyDescription("Delete puts it into the recycle bin when this object is deleted.")
          @Default("Retain")
          DeletionPolicy deletionPolicy) {}

  /** What becomes of the volume when its object is deleted. */
  public enum DeletionPolicy {
    Retain,
    Delete
  }

  /** As the MDS said last. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Status(
      @JsonPropertyDescription("The volumeHandle of a PersistentVolume for it.")
          @Nullable String handle,
      @Size(max = 32) @Nullable String size,
      @JsonPropertyDescription("In segments of 1 GiB that have been written to.")
          @Nullable String used,
      @Nullable String attachedTo,
      List<Condition> conditions) {}
}
