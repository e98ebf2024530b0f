package io.kurve.csi.node;

import io.grpc.Status;
import io.kurve.csi.call.CsiException;
import io.kurve.linux.posix.MountTable;
import io.kurve.linux.posix.MountTable.Mount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The one folder in which the kubelet sees what the plug-in mounts. A mount anywhere else succeeds
 * too, but stays in the plug-in's container, and the pod then writes to the node's own disk.
 */
record KubeletFolder(String host, Path folder) {

  /** How the kubelet lays out staging and target paths below its root. */
  private static final Pattern LAYOUT =
      Pattern.compile("(.+?)/(plugins/kubernetes\\.io/csi|pods/[^/]+/volumes)/.*");

  private static final Pattern TARGET =
      Pattern.compile(".*/volumes/kubernetes\\.io~csi/([^/]+)/mount");

  /** The name of the PersistentVolume, which the kubelet passes only as part of the target path. */
  static Optional<String> volumeAt(String target) {
    return Optional.of(TARGET.matcher(target)).filter(Matcher::matches).map(path -> path.group(1));
  }

  /**
   * Creates nothing, and does not touch what is mounted at the path.
   *
   * @throws CsiException FAILED_PRECONDITION unless the kubelet will see a mount at that path
   */
  void requireSeen(Path path) throws IOException {
    // The kubelet makes the parent before it calls.
    Path parent = path.getParent();
    if (parent == null || !Files.isDirectory(parent)) {
      throw unseen(path, "its folder does not exist in the plug-in's container");
    }
    Path realParent = parent.toRealPath();
    // The shared flag alone proves nothing: a runtime may set it on all mounts of the container.
    if (!realParent.startsWith(folder.toRealPath())) {
      throw unseen(path, realParent + " is outside the folder that the plug-in shares");
    }
    MountTable table = MountTable.own();
    if (table.holding(realParent).filter(Mount::shared).isEmpty()) {
      throw unseen(path, realParent + " is not in a mount with shared (Bidirectional) propagation");
    }
    Path real = realParent.resolve(path.getFileName());
    if (table.holding(real).equals(table.holding(realParent)) && Files.isSymbolicLink(real)) {
      throw unseen(path, "it is a link");
    }
  }

  private CsiException unseen(Path path, String cause) {
    Matcher layout = LAYOUT.matcher(path.toString());
    String root = layout.matches() ? layout.group(1) : "the kubelet's --root-dir";
    return new CsiException(
        Status.Code.FAILED_PRECONDITION,
        "the kubelet of node %s would not see a mount at %s: %s".formatted(host, path, cause),
        root.equals(folder.toString())
            ? "everything below the chart value csi.kubeletDir (%s) must be in shared mounts: replace a link that leads out of it with a bind mount"
                .formatted(folder)
            : "set the chart value csi.kubeletDir to %s; it is %s".formatted(root, folder));
  }
}
