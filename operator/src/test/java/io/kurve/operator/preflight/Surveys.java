package io.kurve.operator.preflight;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Kind;
import io.kurve.core.metadata.DiskAgent.Names;
import io.kurve.core.metadata.DiskAgent.Obstacle;
import io.kurve.core.metadata.NodeFacts;
import io.kurve.core.metadata.NodeFacts.Folder;
import io.kurve.core.metadata.NodeFacts.KernelModule;
import io.kurve.core.metadata.NodeFacts.ModuleState;
import java.util.List;
import java.util.Optional;

/** Nodes for tests, which lack nothing unless a test says so. */
final class Surveys {
  static final String KUBELET = "/var/lib/kubelet";

  static final NodeSummary.Hosting ON_PREMISES =
      new NodeSummary.Hosting(Optional.empty(), Optional.empty(), "", false);

  private Surveys() {}

  static Survey survey(NodeResult... nodes) {
    return new Survey(KUBELET, List.of(), List.of(nodes));
  }

  static NodeSummary summary(String name, String... taints) {
    return new NodeSummary(
        name, "6.8.0", 4000, 8L << 30, true, true, false, List.of(taints), ON_PREMISES);
  }

  static Folder folder(String path, long freeGib) {
    return new Folder(path, "ext4", true, true, 100L << 30, freeGib << 30, Optional.empty());
  }

  static NodeFacts facts(long freeGib, FoundDisk... disks) {
    return new NodeFacts(
        List.of(
            new KernelModule("fuse", ModuleState.PRESENT),
            new KernelModule("loop", ModuleState.LOADABLE)),
        Optional.of(folder(KUBELET, freeGib)),
        folder("/var/lib/kurve", freeGib),
        List.of(disks),
        false);
  }

  static NodeResult node(String name, FoundDisk... disks) {
    return new NodeResult.Checked(summary(name), facts(80, disks));
  }

  static FoundDisk disk(String link) {
    return disk(link, "", Kind.LOCAL, Optional.empty());
  }

  static FoundDisk disk(String link, String wwn, Kind kind, Optional<Obstacle> obstacle) {
    return new FoundDisk(
        new Names("/dev/sdb", "", wwn, List.of(link), false, kind, List.of(), false),
        1L << 40,
        "",
        false,
        obstacle,
        Optional.empty());
  }

  static JsonNode parse(String text) {
    return new KubernetesSerialization().unmarshal(text, JsonNode.class);
  }
}
