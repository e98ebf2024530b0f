package io.kurve.operator.preflight;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.NodeFacts;
import io.kurve.core.metadata.NodeFacts.Folder;

/** An assessment for scripts, which rely on the keys. */
final class JsonReport {
  private JsonReport() {}

  static String of(Assessment assessment) {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    json.put("exit", assessment.exit().number())
        .put("kubeletDir", assessment.survey().kubeletDir());
    ArrayNode nodes = json.putArray("nodes");
    assessment.survey().nodes().forEach(result -> node(nodes.addObject(), result));
    ArrayNode problems = json.putArray("problems");
    for (Assessment.Occurrence one : assessment.problems()) {
      ArrayNode names =
          problems
              .addObject()
              .put("code", one.problem().code().name())
              .put("severity", one.severity().name())
              .put("text", one.problem().text())
              .put("cure", one.problem().remedy())
              .putArray("nodes");
      one.nodes().forEach(names::add);
    }
    assessment.manifest().ifPresent(yaml -> json.put("manifest", yaml));
    return json.toString();
  }

  private static void node(ObjectNode json, NodeResult result) {
    json.put("name", result.node().name())
        .put("kernel", result.node().kernel())
        .put("cpuMillicores", result.node().cpuMillicores())
        .put("memoryBytes", result.node().memoryBytes())
        .put("checked", result instanceof NodeResult.Checked);
    if (result instanceof NodeResult.Checked(_, NodeFacts facts)) {
      ObjectNode modules = json.putObject("modules");
      facts.modules().forEach(one -> modules.put(one.name(), one.state().name()));
      facts.kubeletFolder().ifPresent(found -> folder(json.putObject("kubeletFolder"), found));
      folder(json.putObject("stateFolder"), facts.stateFolder());
      ArrayNode disks = json.putArray("disks");
      facts.disks().forEach(found -> disk(disks.addObject(), found));
    }
  }

  private static void folder(ObjectNode json, Folder folder) {
    json.put("path", folder.path())
        .put("fileSystem", folder.fileSystem())
        .put("totalBytes", folder.totalBytes())
        .put("freeBytes", folder.freeBytes());
  }

  private static void disk(ObjectNode json, FoundDisk disk) {
    json.put("path", disk.names().path())
        .put("identity", disk.names().identity())
        .put("kind", disk.names().kind().name())
        .put("model", disk.model())
        .put("sizeBytes", disk.sizeBytes())
        .put("rotational", disk.rotational())
        .put("usable", disk.obstacle().isEmpty());
    disk.names().links().forEach(json.putArray("byId")::add);
    disk.names().pathLinks().forEach(json.putArray("byPath")::add);
    disk.obstacle()
        .ifPresent(obstacle ->
            json.putObject("obstacle")
                .put("code", obstacle.kind().name())
                .put("text", obstacle.text()));
  }
}
