package io.kurve.operator.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Categories;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Version;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.Pool;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A disk that an agent has found. The operator makes these; a user may confirm a wipe. */
@Group(Forms.GROUP)
@Version(Forms.VERSION)
@ShortNames("kvd")
@Categories("kurve")
@AdditionalPrinterColumn(name = "Node", jsonPath = ".spec.node")
@AdditionalPrinterColumn(name = "State", jsonPath = ".status.state")
@AdditionalPrinterColumn(name = "Reason", jsonPath = Condition.OF_READY + ".reason")
@AdditionalPrinterColumn(name = "Size", jsonPath = ".status.facts.size")
@AdditionalPrinterColumn(name = "Path", jsonPath = ".status.facts.path")
@AdditionalPrinterColumn(name = "Cluster", jsonPath = ".status.claim.cluster")
@AdditionalPrinterColumn(name = "Pool", jsonPath = ".status.claim.pool", priority = 1)
@AdditionalPrinterColumn(name = "Zone", jsonPath = ".status.claim.zone", priority = 1)
@AdditionalPrinterColumn(name = "Model", jsonPath = ".status.facts.model", priority = 1)
@AdditionalPrinterColumn(name = "Message", jsonPath = Condition.OF_READY + ".message", priority = 1)
public final class KurveDisk extends CustomResource<KurveDisk.Spec, KurveDisk.Status> {

  private static final long serialVersionUID = 1;

  /** Which disk it is. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  @ValidationRule(
      value = "self.node == oldSelf.node && self.identity == oldSelf.identity",
      message = "node and identity can't be changed: a KurveDisk describes one disk on one node")
  @ValidationRule(
      value =
          "has(self.volumeClaim) ? has(oldSelf.volumeClaim) && self.volumeClaim == oldSelf.volumeClaim : !has(oldSelf.volumeClaim)",
      message = "volumeClaim can't be changed")
  @ValidationRule(
      value = "!has(self.confirmWipe) || self.confirmWipe == self.identity",
      message = "confirmWipe must repeat the identity of this disk")
  public record Spec(
      @Required String node,
      @JsonPropertyDescription(
              "The disk's serial number; if it has none, its WWN; otherwise its name in"
                  + " /dev/disk/by-id or /dev/disk/by-path.")
          @Required
          String identity,
      @JsonPropertyDescription(
              "Set to the disk's identity to allow destroying its contents. The operator uses the"
                  + " confirmation once and then removes it.")
          @Nullable String confirmWipe,
      @JsonPropertyDescription(
              "The PersistentVolumeClaim that provides the disk, if any. Then node is where the disk was first attached.")
          @Nullable String volumeClaim) {

    public Spec unconfirmed() {
      return new Spec(node, identity, null, volumeClaim);
    }
  }

  /** What is known of it. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Status(
      State state, Facts facts, @Nullable Claim claim, List<Condition> conditions) {}

  /** As it was seen last. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Facts(
      String size,
      String model,
      @JsonPropertyDescription("The current device path, which may change.") String path,
      @JsonPropertyDescription("The space that was added to the disk after it was formatted.")
          @Nullable String unused,
      @JsonPropertyDescription("Where another node was found to see this disk, as node:path.")
          @Nullable String sharedWith) {}

  /** A cluster's right to it, and the one order to format it. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Claim(
      String cluster,
      String clusterId,
      @JsonPropertyDescription(
              "The id of the store assigned to this disk. The chunkserver refuses any other store, except the empty one that it creates after damage to its WAL.")
          String storeId,
      String failureDomain,
      @JsonPropertyDescription(
              "The disk's name in /dev/disk/by-id, by-path/NAME, or the path of its file.")
          String link,
      @JsonPropertyDescription("Whether overwriting the disk's contents was confirmed.")
          boolean overwrite,
      @JsonPropertyDescription(
              "Whether the disk has been formatted. It is never formatted again for this claim.")
          boolean formatted,
      @JsonPropertyDescription(
              "The disk's pool, which never changes. It is absent for the pool default.")
          @Nullable String pool,
      @JsonPropertyDescription("The rack or zone of the disk's node, once spec.zones applies.")
          @Nullable String zone) {

    public String poolName() {
      return Objects.requireNonNullElse(pool, Pool.DEFAULT);
    }

    /** Whether the store is the assigned one, or what the chunkserver has replaced it with. */
    public boolean covers(StoreId store) {
      return store.isOrSucceeds(StoreId.parse(storeId));
    }

    public Claim inZone(String newZone) {
      return new Claim(
          cluster, clusterId, storeId, failureDomain, link, overwrite, formatted, pool, newZone);
    }

    public Claim done() {
      return new Claim(cluster, clusterId, storeId, failureDomain, link, false, true, pool, zone);
    }

    public Claim unconfirmed() {
      return new Claim(
          cluster, clusterId, storeId, failureDomain, link, false, formatted, pool, zone);
    }

    public Claim movedTo(String newLink) {
      return new Claim(
          cluster, clusterId, storeId, failureDomain, newLink, overwrite, formatted, pool, zone);
    }
  }

  /** From being found to holding data. */
  public enum State {
    Discovered,
    Ineligible,
    Claimed,
    Preparing,
    Active,
    Failed
  }
}
