package io.kurve.diskagent;

import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.NodeFacts;
import io.kurve.core.metadata.NodeFacts.Folder;
import io.kurve.core.metadata.NodeFacts.KernelModule;
import io.kurve.core.metadata.NodeFacts.ModuleState;
import io.kurve.linux.posix.MountTable;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Reads a node's modules and folders through its first process. The pod therefore mounts no folder
 * that might be missing, and holds no copy of a volume's mount.
 */
final class NodeProbe {
  private static final String STATE_FOLDER = "/var/lib/kurve";

  /** The first is for microk8s, which makes the second a link to it. */
  private static final List<String> USUAL_KUBELET_FOLDERS =
      List.of("/var/snap/microk8s/common/var/lib/kubelet", "/var/lib/kubelet");

  private static final Pattern ROOT_DIR = Pattern.compile("root-dir[=\\x00](/[^\\x00]+)");

  private final Path proc;
  private final NodeRoot root;
  private final MountTable mounts;

  NodeProbe(Path proc) throws IOException {
    this.proc = proc;
    this.root = new NodeRoot(proc);
    this.mounts =
        MountTable.parse(
            new String(Files.readAllBytes(proc.resolve("1/mountinfo")), StandardCharsets.UTF_8)
                .lines()
                .toList());
  }

  NodeFacts facts(String podUid, List<FoundDisk> disks) throws IOException {
    // Without access, everything would look missing.
    if (Sysfs.list(root.onNode(Path.of("/"))).isEmpty()) {
      throw new IOException("the node's root folder is not visible");
    }
    String release = Sysfs.text(proc.resolve("sys/kernel/osrelease"));
    String installed =
        Sysfs.raw(root.onNode(root.realPath("/lib/modules/" + release + "/modules.dep")));
    return new NodeFacts(
        List.of(
            driver("fuse", "fuse", installed),
            driver("loop", "loop-control", installed),
            new KernelModule("ext4", state("ext4", isListed("filesystems", "ext4"), installed)),
            new KernelModule("xfs", state("xfs", isListed("filesystems", "xfs"), installed))),
        kubeletFolder(podUid),
        folder(STATE_FOLDER),
        disks,
        mounts
            .holding(Path.of("/sys/devices/virtual/bdi"))
            .filter(MountTable.Mount::readOnly)
            .isPresent());
  }

  private KernelModule driver(String name, String device, String installed) {
    ModuleState state = state(name, isListed("misc", device), installed);
    boolean lacksDevice =
        state != ModuleState.MISSING && !Files.exists(root.onNode(Path.of("/dev", device)));
    return new KernelModule(name, lacksDevice ? ModuleState.NO_DEVICE : state);
  }

  private static ModuleState state(String name, boolean registered, String installed) {
    if (registered) {
      return ModuleState.PRESENT;
    }
    return installed.contains("/" + name + ".ko") ? ModuleState.LOADABLE : ModuleState.MISSING;
  }

  /** Unlike /proc/modules, these tables also show what is built in. */
  private boolean isListed(String table, String name) {
    return List.of(Sysfs.text(proc.resolve(table)).split("\\s+")).contains(name);
  }

  /**
   * The first candidate that holds this pod. Mounts come last: they lose the kubelet's spelling.
   */
  private Optional<Folder> kubeletFolder(String podUid) throws IOException {
    String ofPod = "/pods/" + podUid + "/";
    List<String> candidates = new ArrayList<>();
    for (Path process : Sysfs.list(proc)) {
      if (Sysfs.text(process.resolve("comm")).matches("kubelet|k3s.*")) {
        ROOT_DIR
            .matcher(Sysfs.raw(process.resolve("cmdline")))
            .results()
            .forEach(found -> candidates.addFirst(found.group(1)));
      }
    }
    candidates.addAll(USUAL_KUBELET_FOLDERS);
    mounts.mounts().stream()
        .map(MountTable.Mount::point)
        .filter(point -> point.contains(ofPod))
        .forEach(point -> candidates.add(point.substring(0, point.indexOf(ofPod))));
    for (String candidate : candidates) {
      if (Files.isDirectory(root.onNode(root.realPath(candidate + ofPod)))) {
        return Optional.of(folder(Path.of(candidate).normalize().toString()));
      }
    }
    return Optional.empty();
  }

  private Folder folder(String path) throws IOException {
    Path real = root.realPath(path);
    MountTable.Mount mount =
        mounts
            .holding(real)
            .orElseThrow(() -> new IOException("no mount of the node holds " + path));
    Path existing = real;
    while (existing.getNameCount() > 0 && !Files.exists(root.onNode(existing))) {
      existing = existing.resolve("..").normalize();
    }
    // Not a FileStore, which would look the path up among this container's mounts.
    File space = root.onNode(existing).toFile();
    FolderFileSystem fileSystem =
        new FolderFileSystem(
            mount.type(),
            mount.source(),
            mount.fileSystemOptions(),
            space.getTotalSpace(),
            space.getUsableSpace());
    return new Folder(
        path,
        mount.type(),
        !mount.readOnly() && space.isDirectory(),
        mount.shared(),
        fileSystem.totalBytes(),
        fileSystem.freeBytes(),
        fileSystem.unsuitable());
  }
}
