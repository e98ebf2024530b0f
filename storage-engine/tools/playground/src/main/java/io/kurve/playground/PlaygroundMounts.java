package io.kurve.playground;

import io.kurve.admin.Connections;
import io.kurve.admin.Unmounting;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.MountService;
import io.kurve.core.metadata.MountService.MountState;
import io.kurve.core.metadata.MountService.Mounted;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/** The file systems that a playground's hosts have mounted. Each is mounted again by {@code up}. */
public final class PlaygroundMounts {
  static final String EXAMPLE = "shared";
  private static final long EXAMPLE_BYTES = 256 << 20;
  private static final String READ_ONLY = "ro";

  /** With less free space on each disk, a new playground gets no file system. */
  private static final long SPACE_TO_SPARE = 3L << 30;

  /** The example's two volumes. */
  private static final long EXAMPLE_VOLUME_BYTES = 448L << 20;

  private final Layout layout;

  /** By the URL-encoded path: the host, the file system, and ro or rw. */
  private final Attachments wanted;

  private final Servers servers;
  private final Function<Path, MountService> connect;
  private final Consumer<String> progress;

  /**
   * @param connect to the host with this socket
   */
  PlaygroundMounts(Servers servers, Function<Path, MountService> connect) {
    this.layout = servers.layout();
    this.wanted = new Attachments(layout.mounts());
    this.servers = servers;
    this.connect = connect;
    this.progress = servers.progress();
  }

  /**
   * @param path absolute, without links
   */
  public Mounted mount(String fileSystem, Path path, String host, boolean readOnly)
      throws IOException {
    Mounted mounted =
        Connections.await(
            service(host).mount(fileSystem, path.toString(), readOnly), Unmounting.LIMIT, host);
    wanted.put(
        key(mounted.path()), String.join(" ", host, fileSystem, readOnly ? READ_ONLY : "rw"));
    return mounted;
  }

  public void unmount(Path path, boolean force) throws IOException {
    Optional<String> holder =
        servers.runningHosts().stream()
            .filter(host -> find(host, path.toString()).isPresent())
            .findFirst();
    try {
      String host = holder.orElseThrow(() -> notMounted("at " + path));
      Unmounting.unmount(service(host), host, path.toString(), force, progress);
    } catch (KurveException e) {
      if (holder
          .flatMap(host -> find(host, path.toString()))
          .filter(PlaygroundMounts::isReady)
          .isEmpty()) {
        wanted.remove(key(path.toString()));
      }
      throw e;
    }
    wanted.remove(key(path.toString()));
  }

  /** The host that has mounted the file system in which the path lies. */
  public MountService hostOf(Path path) {
    return servers.runningHosts().stream()
        .filter(host -> list(host).stream().anyMatch(mount -> path.startsWith(mount.path())))
        .findFirst()
        .map(this::service)
        .orElseThrow(() -> notMounted("at or above " + path));
  }

  /** On disks whose size the playground has chosen, it is enough that a measurement still fits. */
  static boolean fitsExample(long diskBytes, long volumeBytes) {
    return diskBytes == PlaygroundMaker.preferredDiskBytes(volumeBytes)
        ? PlaygroundMaker.usableBytes(diskBytes) - volumeBytes
            >= EXAMPLE_VOLUME_BYTES + PlaygroundMaker.MEASUREMENT_BYTES
        : diskBytes - volumeBytes >= SPACE_TO_SPARE;
  }

  /** A failure is reported, and does not keep the playground from starting. */
  void createExample(FileSystems mds, Settings settings) throws IOException {
    if (Machine.noDevices().isPresent()
        || !fitsExample(settings.diskBytes(), settings.volumeBytes())) {
      return;
    }
    String host = servers.roles().hosts().getFirst().name();
    progress.accept("creating file system " + EXAMPLE + " ...");
    NewFileSystem example =
        new NewFileSystem(
            EXAMPLE, EXAMPLE_BYTES, Optional.empty(), CacheMode.THROUGH, Optional.empty());
    try {
      var _ =
          Connections.await(
              mds.createFileSystem("playground-" + EXAMPLE, example), Unmounting.LIMIT, "the MDS");
      var _ = mount(EXAMPLE, layout.shared(), host, false);
    } catch (KurveException e) {
      progress.accept("not mounting " + layout.shared() + ": " + e.oneLine());
    }
  }

  /** For a playground that has lost its list of mounts. */
  static void rememberExample(Layout layout, String host) throws IOException {
    if (Machine.noDevices().isEmpty()) {
      new Attachments(layout.mounts())
          .put(key(layout.shared().toString()), String.join(" ", host, EXAMPLE, "rw"));
    }
  }

  /** A mount that fails is reported, and does not keep the playground from starting. */
  void mountAgain() throws IOException {
    for (Map.Entry<String, String> entry : wanted.read().entrySet()) {
      Path path = Path.of(URLDecoder.decode(entry.getKey(), StandardCharsets.UTF_8));
      String[] words = entry.getValue().split(" ", -1);
      try {
        var _ = mount(words[1], path, words[0], words[2].equals(READ_ONLY));
        progress.accept("file system " + words[1] + " is mounted at " + path);
      } catch (KurveException e) {
        if (e.code() == ErrorCode.NOT_FOUND) {
          wanted.remove(entry.getKey());
        }
        progress.accept(
            "not mounting file system " + words[1] + " at " + path + ": " + e.oneLine());
      }
    }
  }

  /**
   * Before a host stops. What it cannot commit stays in its cache until its next start.
   *
   * @throws KurveException IN_USE while a program uses a mount whose data is wanted
   */
  void unmountAll(String host, boolean dataWanted) {
    List<Mounted> mounts;
    try {
      mounts = list(host);
    } catch (KurveException e) {
      progress.accept("the mounts of " + host + " are not known: " + e.text());
      return;
    }
    for (Mounted mount : mounts) {
      try {
        Unmounting.unmount(service(host), host, mount.path(), !dataWanted, progress);
      } catch (KurveException e) {
        if (e.code() == ErrorCode.IN_USE
            && find(host, mount.path()).filter(PlaygroundMounts::isReady).isPresent()) {
          throw new KurveException(
              e.code(),
              e.text(),
              "end that program, or run `kurve fs unmount " + mount.path() + " --force`",
              e);
        }
        progress.accept(e.text() + "; the host commits pending data when it stops or next starts");
      }
    }
  }

  private MountService service(String host) {
    servers.requireRunning(servers.requireHost(host));
    return connect.apply(layout.socket(host));
  }

  private Optional<Mounted> find(String host, String path) {
    return list(host).stream().filter(mount -> mount.path().equals(path)).findFirst();
  }

  private List<Mounted> list(String host) {
    return Connections.await(service(host).list(), Unmounting.LIMIT, host);
  }

  private static boolean isReady(Mounted mount) {
    return mount.state() == MountState.READY;
  }

  private static String key(String path) {
    return URLEncoder.encode(path, StandardCharsets.UTF_8);
  }

  private static KurveException notMounted(String where) {
    return new KurveException(
        ErrorCode.NOT_FOUND,
        "no running host of this playground has a file system mounted " + where,
        "`findmnt -t fuse.kurvefs` lists the mounts");
  }
}
