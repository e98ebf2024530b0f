package io.kurve.core.metadata;

import io.kurve.core.metadata.DiskAgent.FoundDisk;
import java.util.List;
import java.util.Optional;

/**
 * What a preflight pod sees on its node.
 *
 * @param kubeletFolder as the kubelet spells it; empty if it was not found
 * @param stateFolder where Kurve keeps its files on a node; it need not exist yet
 */
public record NodeFacts(
    List<KernelModule> modules,
    Optional<Folder> kubeletFolder,
    Folder stateFolder,
    List<FoundDisk> disks,
    boolean sysfsReadOnly) {

  public NodeFacts {
    modules = List.copyOf(modules);
    disks = List.copyOf(disks);
  }

  public record KernelModule(String name, ModuleState state) {}

  public enum ModuleState {
    /** Loaded, or built into the kernel. */
    PRESENT,
    /** The kernel loads the module on first use. */
    LOADABLE,
    /** The node has the module, but /dev lacks the module's device file. */
    NO_DEVICE,
    MISSING
  }

  /**
   * A folder and the mount that holds it.
   *
   * @param shared whether the mount has shared propagation
   * @param objection why the disk agent would keep no disk file there
   */
  public record Folder(
      String path,
      String fileSystem,
      boolean writable,
      boolean shared,
      long totalBytes,
      long freeBytes,
      Optional<String> objection) {}
}
