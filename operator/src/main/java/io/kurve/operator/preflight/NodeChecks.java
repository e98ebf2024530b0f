package io.kurve.operator.preflight;

import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.ObstacleKind;
import io.kurve.core.metadata.NodeFacts;
import io.kurve.core.metadata.NodeFacts.Folder;
import io.kurve.core.metadata.NodeFacts.KernelModule;
import io.kurve.core.unit.ByteSize;
import io.kurve.operator.cluster.Kernels;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Decides what a node lacks. */
final class NodeChecks {
  /** The requests on each of three nodes with one disk, as in docs/start/sizing.md. */
  private static final ByteSize STORAGE_NODE_MEMORY = new ByteSize(2560L << 20);

  private static final ByteSize OTHER_NODE_MEMORY = new ByteSize(824L << 20);

  /**
   * The node's own pods as in docs/start/sizing.md, an operator and a CSI controller. A storage
   * node has one disk, and also a metaserver.
   */
  private static final long STORAGE_NODE_MILLICORES = 1010;

  private static final long OTHER_NODE_MILLICORES = 440;
  private static final Set<String> REQUIRED_MODULES = Set.of("fuse", "loop");
  private static final Set<String> IN_MEMORY = Set.of("tmpfs", "ramfs", "rootfs");

  private final List<Problem> problems = new ArrayList<>();

  private NodeChecks() {}

  /** Why no pod is started on the node, if none is. */
  static Optional<Problem> reasonToSkip(NodeSummary node) {
    if (!node.supported()) {
      return Optional.of(
          Problem.Code.NODE_UNSUPPORTED.problem(
              "Kurve does not run on Windows or Fargate nodes",
              "run pods with Kurve volumes on other nodes"));
    }
    return node.ready()
        ? Optional.empty()
        : Optional.of(
            Problem.Code.NODE_DOWN.problem(
                "the node is not Ready", "start the node, and run the check again"));
  }

  static List<Problem> of(NodeResult result, Survey survey) {
    NodeChecks checks = new NodeChecks();
    if (result.node().supported()) {
      checks.summary(result.node());
    }
    switch (result) {
      case NodeResult.Unchecked(_, Problem why) -> checks.problems.add(why);
      case NodeResult.Checked(_, NodeFacts facts) -> {
        facts.modules().forEach(checks::kernelModule);
        checks.kubeletFolder(facts.kubeletFolder(), survey);
        checks.stateFolder(facts.stateFolder());
        checks.diskNames(facts.disks());
        if (facts.sysfsReadOnly()) {
          checks.add(
              Problem.Code.NO_WRITE_BACK_LIMIT,
              "/sys is read-only, as in kind, so a volume may stall while its node has a chunkserver and is short of memory",
              "run `mount -o remount,rw /sys` on the node, and restart its volume host; or keep memory free");
        }
      }
    }
    return List.copyOf(checks.problems);
  }

  private void add(Problem.Code code, String text, String remedy) {
    problems.add(code.problem(text, remedy));
  }

  private void summary(NodeSummary node) {
    if (Kernels.isBefore(node.kernel(), 5, 8)) {
      add(Problem.Code.KERNEL_TOO_OLD, "attaching a volume needs Linux 5.8", "upgrade the kernel");
    } else if (Kernels.isBefore(node.kernel(), 6, 2)) {
      add(
          Problem.Code.NO_WRITE_BACK_LIMIT,
          "before Linux 6.2, a volume may stall while its node has a chunkserver and is short of memory",
          "upgrade the kernel, or keep memory free");
    }
    ByteSize needed = node.isForStorage() ? STORAGE_NODE_MEMORY : OTHER_NODE_MEMORY;
    if (node.memoryBytes() < needed.bytes()) {
      add(
          Problem.Code.LOW_MEMORY,
          "Kurve's pods request about " + needed + ", which is more memory than the node offers",
          "add memory; see docs/start/sizing.md");
    }
    long millicores = node.isForStorage() ? STORAGE_NODE_MILLICORES : OTHER_NODE_MILLICORES;
    if (node.cpuMillicores() < millicores) {
      add(
          Problem.Code.LOW_CPU,
          "Kurve's pods request about " + millicores + "m, which is more CPU than the node offers",
          "use nodes with more cores; see docs/start/production.md");
    }
    if (!node.taints().isEmpty()) {
      add(
          Problem.Code.NODE_TAINTED,
          "the node is not proposed for storage, because it is tainted with "
              + String.join(", ", node.taints()),
          "to store data there, set roles.chunkserver.placement.tolerations");
    }
    if (node.cordoned()) {
      add(
          Problem.Code.NODE_CORDONED,
          "the node is cordoned, so no server can start there",
          "run `kubectl uncordon` on it");
    }
  }

  private void kernelModule(KernelModule module) {
    String name = module.name();
    String load =
        "run `modprobe " + name + "` on the node, and list the module in /etc/modules-load.d";
    switch (module.state()) {
      case PRESENT, LOADABLE -> {}
      case NO_DEVICE ->
          add(
              Problem.Code.MODULE_MISSING,
              "/dev has no device file of the module " + name,
              load + "; if the node is a container, do so on its host and restart the node");
      case MISSING -> {
        if (REQUIRED_MODULES.contains(name)) {
          add(
              Problem.Code.MODULE_MISSING,
              "the kernel lacks the module " + name,
              "install it, " + load);
        } else {
          add(
              Problem.Code.FILE_SYSTEM_MISSING,
              "the kernel lacks the module " + name,
              "to mount volumes with that file system, " + load);
        }
      }
    }
  }

  private void kubeletFolder(Optional<Folder> found, Survey survey) {
    if (found.isEmpty()) {
      add(
          Problem.Code.KUBELET_DIR_UNKNOWN,
          "the kubelet's folder was not found",
          "check that the kubelet's --root-dir is " + survey.kubeletDir());
      return;
    }
    String path = found.get().path();
    if (!path.equals(survey.kubeletDir())) {
      boolean allAgree =
          NodeResult.checked(survey.nodes()).stream()
              .flatMap(other -> other.facts().kubeletFolder().stream())
              .allMatch(other -> other.path().equals(path));
      add(
          Problem.Code.WRONG_KUBELET_DIR,
          "the kubelet's folder is " + path + ", but csi.kubeletDir is " + survey.kubeletDir(),
          allAgree
              ? "run `helm upgrade` with --reuse-values --set csi.kubeletDir=" + path
              : "give all kubelets the same --root-dir, and set csi.kubeletDir to it");
    }
    propagation(found.get());
  }

  private void stateFolder(Folder folder) {
    if (!folder.writable() || IN_MEMORY.contains(folder.fileSystem())) {
      add(
          Problem.Code.STATE_FOLDER_UNUSABLE,
          folder.path()
              + (folder.writable()
                  ? " is in memory, and would be lost in a reboot"
                  : " is not a writable folder"),
          "mount a writable, persistent file system there");
    }
    propagation(folder);
  }

  private void propagation(Folder folder) {
    if (!folder.shared()) {
      add(
          Problem.Code.MOUNT_NOT_SHARED,
          folder.path() + " is not in a shared mount",
          "run `mount --make-rshared /` on the node, and at every boot");
    }
  }

  private void diskNames(List<FoundDisk> disks) {
    if (disks.stream()
        .flatMap(disk -> disk.obstacle().stream())
        .anyMatch(obstacle -> obstacle.kind() == ObstacleKind.NO_STABLE_NAME)) {
      add(
          Problem.Code.NO_STABLE_NAME,
          "a disk has no link in /dev/disk, so Kurve can't select it",
          "to use the disk, run udev on the node; storage from a folder needs no udev");
    }
  }
}
