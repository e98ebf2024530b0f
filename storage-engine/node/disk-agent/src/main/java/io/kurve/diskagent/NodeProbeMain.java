package io.kurve.diskagent;

import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.NodeFacts;
import io.kurve.core.option.Option;
import io.kurve.core.option.Syntax;
import io.kurve.protocol.convert.NodeFactsMessages;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/** The program of a preflight pod. */
public final class NodeProbeMain {
  private static final Option<String> POD_UID =
      Option.text("--pod-uid", "UID", "this pod's UID, which identifies the kubelet's folder")
          .notBlank()
          .required();

  private static final Syntax SYNTAX =
      new Syntax(
          "node-probe",
          """
          Prints this node's modules, folders and disks for `kubectl kurve preflight`. Changes nothing.
          Needs access to the machine's /dev, /sys and processes.
          """,
          List.of(POD_UID));

  private NodeProbeMain() {}

  @SuppressWarnings("SystemOut") // The operator reads the result from the pod's output.
  public static void run(List<String> arguments) throws IOException {
    if (SYNTAX.printHelpIfRequested(arguments)) {
      return;
    }
    String podUid = SYNTAX.parse(arguments).get(POD_UID);
    LocalDisks disks =
        new LocalDisks(
            new BlockDeviceScan(
                Path.of("/sys/block"), Path.of("/dev"), Path.of("/proc/1/mountinfo")),
            // No store belongs to this cluster, so every store is reported as an obstacle.
            new ClusterId(UUID.randomUUID()),
            task -> Thread.ofPlatform().daemon().name("disk").start(task));
    NodeFacts facts =
        new NodeProbe(Path.of("/proc")).facts(podUid, disks.disks().toCompletableFuture().join());
    System.out.println(NodeFactsMessages.line(facts));
  }
}
