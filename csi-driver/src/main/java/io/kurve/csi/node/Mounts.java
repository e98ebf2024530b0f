package io.kurve.csi.node;

import io.grpc.Status;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.tool.MountOptions;
import io.kurve.csi.tool.Programs;
import io.kurve.linux.loop.HeldDevice;
import io.kurve.linux.posix.MountTable;
import io.kurve.linux.posix.MountTable.Mount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What is mounted where, by the kernel's table: no path on a device that may stall is touched. */
record Mounts(Programs programs) {

  /** An option such as _netdev would be noted in /run, and the root file system is read-only. */
  private static final String NO_TABLE = "--no-mtab";

  /** Resolving a path would look into the file system that is mounted there. */
  private static final String AS_GIVEN = "--no-canonicalize";

  /** The topmost one. */
  Optional<Mount> at(Path path) throws IOException {
    return at(MountTable.own(), path);
  }

  static Optional<Mount> at(MountTable table, Path path) throws IOException {
    String point = real(path).toString();
    return table.mounts().stream()
        .filter(mount -> mount.point().equals(point))
        .reduce((_, upper) -> upper);
  }

  /** Whether it is the file system on the device, or the device's node. */
  static boolean isOf(Mount mount, HeldDevice device) throws IOException {
    return mount.device().equals(device.number()) || isNodeOf(mount, device.path());
  }

  static boolean isNode(Mount mount) {
    return List.of("devtmpfs", "tmpfs").contains(mount.type());
  }

  /** Where else the device is mounted. */
  List<String> besides(HeldDevice device, Path known) throws IOException {
    List<String> points = new ArrayList<>();
    for (Mount mount : MountTable.own().mounts()) {
      if (isOf(mount, device) && !mount.point().equals(real(known).toString())) {
        points.add(mount.point());
      }
    }
    return points;
  }

  /**
   * Whether what is mounted at that path is mounted elsewhere too, or that device's node anywhere.
   */
  boolean isHandedOn(Path staging, Optional<Path> device) throws IOException {
    Optional<Mount> staged = at(staging);
    return MountTable.own().mounts().stream()
        .anyMatch(mount ->
            staged
                    .filter(one -> one.device().equals(mount.device()) && !one.equals(mount))
                    .isPresent()
                || device.filter(path -> isNodeOf(mount, path)).isPresent());
  }

  private static boolean isNodeOf(Mount mount, Path device) {
    return isNode(mount) && mount.root().equals("/" + device.getFileName());
  }

  void mount(HeldDevice device, String type, MountOptions options, Path at)
      throws IOException, InterruptedException {
    requireMounted(run(device, type, options, at), device, type, options);
  }

  /**
   * @return false if the file system must replay its journal, which a read-only device prevents
   */
  boolean mountIfClean(HeldDevice device, String type, MountOptions options, Path at)
      throws IOException, InterruptedException {
    Programs.Result result = run(device, type, options, at);
    // How mount(8) reports EROFS.
    if (result.exit() != 0 && result.output().contains(device.path() + " read-only")) {
      return false;
    }
    requireMounted(result, device, type, options);
    return true;
  }

  private Programs.Result run(HeldDevice device, String type, MountOptions options, Path at)
      throws IOException, InterruptedException {
    makePlace(at, true);
    return programs.run(
        "mount",
        NO_TABLE,
        "-t",
        type,
        "-o",
        String.join(",", options.all()),
        device.path().toString(),
        at.toString());
  }

  private void requireMounted(
      Programs.Result result, HeldDevice device, String type, MountOptions options)
      throws IOException, InterruptedException {
    if (result.exit() != 0) {
      throw new CsiException(
          Status.Code.INTERNAL,
          "%s (options %s)%s"
              .formatted(result, String.join(",", options.all()), kernelErrors(device, type)),
          "check the PersistentVolume's mountOptions; if the file system is damaged, repair it"
              + " through a PersistentVolume in Block mode");
    }
  }

  /** mount(8) has one text for all causes, and leaves the real one in the kernel's log. */
  private String kernelErrors(HeldDevice device, String type)
      throws IOException, InterruptedException {
    Programs.Result log =
        programs.run(
            "sh",
            "-c",
            "dmesg --notime --level crit,err,warn,alert 2>/dev/null | tail -n 10 | grep -F -e \"($1)\" -e \"$2: \" | tail -n 2",
            "sh",
            device.path().getFileName().toString(),
            type);
    return log.output().isEmpty()
        ? ""
        : "; the kernel's latest messages: " + log.output().replace('\n', ' ');
  }

  /**
   * @param target a folder or a file, as the source is; made if it is missing
   */
  void bind(Path source, Path target, boolean readOnly) throws IOException, InterruptedException {
    boolean folder = Files.isDirectory(source);
    if (readOnly) {
      bind(source, target, folder, List.of("ro"));
    } else {
      makePlace(target, folder);
      bind(source, target);
    }
  }

  /** Does not look at the source, whose file system may stall. */
  void bindFolder(Path source, Path target, MountOptions options)
      throws IOException, InterruptedException {
    bind(source, target, true, options.all());
  }

  private void bind(Path source, Path target, boolean folder, List<String> options)
      throws IOException, InterruptedException {
    makePlace(target, folder);
    // A mount reaches the node as it is made, and no later change does: it is made of one that has
    // its options already.
    Path scratch = Files.createTempDirectory("kurve-bind").toRealPath();
    Path between = scratch.resolve("between");
    try {
      makePlace(between, folder);
      bind(source, between);
      programs
          .run(
              "mount",
              NO_TABLE,
              AS_GIVEN,
              "-o",
              "remount,bind," + String.join(",", options),
              between.toString())
          .orThrow();
      bind(between, target);
    } finally {
      unmount(between);
      Files.deleteIfExists(between);
      Files.delete(scratch);
    }
  }

  private void bind(Path source, Path target) throws IOException, InterruptedException {
    programs
        .run("mount", NO_TABLE, AS_GIVEN, "--bind", source.toString(), target.toString())
        .orThrow();
  }

  private static void makePlace(Path place, boolean folder) throws IOException {
    if (Files.exists(place)) {
      return;
    }
    if (folder) {
      Files.createDirectory(place);
    } else {
      Files.createFile(place);
    }
  }

  /** All that is stacked there; without effect when nothing is. */
  void unmount(Path path) throws IOException, InterruptedException {
    while (at(path).isPresent()) {
      programs.run("umount", NO_TABLE, AS_GIVEN, real(path).toString()).orThrow();
    }
  }

  /** Also from containers that have a private copy of the mount: it goes with its folder. */
  void unmountEverywhere(Path folder) throws IOException, InterruptedException {
    unmount(folder);
    if (Files.deleteIfExists(folder)) {
      Files.createDirectory(folder);
    }
  }

  /** As the kernel names it: the kubelet's folder may be a link. */
  private static Path real(Path path) throws IOException {
    Path parent = path.toAbsolutePath().getParent();
    return parent == null || Files.notExists(parent)
        ? path
        : parent.toRealPath().resolve(path.getFileName());
  }
}
