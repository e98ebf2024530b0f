package io.kurve.operator.api;

import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Categories;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Version;

/** A cluster: its metadata store, its MDS, and the disks that it gets. */
@Group(Forms.GROUP)
@Version(Forms.VERSION)
@ShortNames("kvc")
@Categories("kurve")
@AdditionalPrinterColumn(name = "Ready", jsonPath = Condition.OF_READY + ".status")
@AdditionalPrinterColumn(name = "Phase", jsonPath = ".status.phase")
@AdditionalPrinterColumn(name = "Capacity", jsonPath = ".status.capacity")
@AdditionalPrinterColumn(name = "Free", jsonPath = ".status.free")
@AdditionalPrinterColumn(
    name = "Age",
    jsonPath = ".metadata.creationTimestamp",
    type = AdditionalPrinterColumn.Type.DATE)
@AdditionalPrinterColumn(name = "Message", jsonPath = ".status.message")
@AdditionalPrinterColumn(name = "Id", jsonPath = ".status.clusterId", priority = 1)
@ValidationRule(
    value = "self.metadata.name.matches('^[a-z]([-a-z0-9]{0,22}[a-z0-9])?$')",
    message =
        "the name is the prefix of pod and service names: use at most 24 lower-case letters, digits"
            + " and dashes, starting with a letter")
@ValidationRule(
    value =
        "self.spec.deletionPolicy != 'Wipe' || (has(self.spec.confirmWipe) && self.spec.confirmWipe"
            + " == self.metadata.name)",
    message =
        "deletionPolicy Wipe destroys all data: confirm it with confirmWipe, set to this cluster's"
            + " name")
public final class KurveCluster extends CustomResource<ClusterSpec, ClusterState> {
  private static final long serialVersionUID = 1;
}
