package io.kurve.linux.posix;

import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One host's file systems in the kernel's mount table. Their source is {@code kurve:NAME@TAG}. The
 * tag stands for the host's run directory, so a host also recognizes what a dead predecessor left.
 *
 * <p>Nothing here looks into a mount: a host that is killed while it waits for its own answer never
 * ends (rule F11).
 */
public final class MountPoints {
  private static final String SOURCE_PREFIX = "kurve:";

  private final Posix posix;
  private final String sourceSuffix;

  public MountPoints(Posix posix, Path runDirectory) throws IOException {
    this.posix = posix;
    this.sourceSuffix =
        "@" + HexFormat.of().toHexDigits(runDirectory.toRealPath().toString().hashCode());
  }

  /** Served or dead, with their bind mounts. */
  public List<MountTable.Mount> all() throws IOException {
    return MountTable.own().mounts().stream().filter(this::isOwn).toList();
  }

  /** Aborts all of them and takes them out of the directory tree. */
  public void clear() throws IOException {
    for (MountTable.Mount mount : all().reversed()) {
      detach(mount.point());
    }
  }

  /**
   * Resolves the links in a path, as far as it exists and lies outside Kurve's file systems.
   *
   * @throws KurveException INVALID_ARGUMENT
   */
  public static Path resolve(String path) throws IOException {
    Path given;
    try {
      given = Path.of(path);
    } catch (InvalidPathException e) {
      throw invalid(path, "is not a valid path (" + e.getReason() + ")", "name a directory");
    }
    if (!given.isAbsolute()) {
      throw invalid(path, "is not an absolute path", "start it with a slash");
    }
    MountTable table = MountTable.own();
    Path real = given.getRoot();
    for (Path name : given) {
      boolean inside = table.holding(real).filter(MountPoints::isFileSystem).isPresent();
      real = real.resolve(name).normalize();
      boolean entering = table.holding(real).filter(MountPoints::isFileSystem).isPresent();
      if (!inside && !entering && Files.isSymbolicLink(real)) {
        try {
          real = real.toRealPath();
        } catch (FileSystemException e) {
          throw invalid(path, "has a broken symbolic link, " + real, "repair the link");
        }
      }
    }
    return real;
  }

  /** Whether any host's file system is mounted at the path. */
  public static boolean isMounted(Path path) throws IOException {
    if (!Files.exists(MountTable.OWN)) { // not Linux
      return false;
    }
    String real = resolve(path.toString()).toString();
    return MountTable.own().mounts().stream()
        .anyMatch(mount -> isFileSystem(mount) && mount.point().equals(real));
  }

  public String source(String fileSystem) {
    return SOURCE_PREFIX + fileSystem + sourceSuffix;
  }

  public String fileSystemOf(MountTable.Mount own) {
    return own.source()
        .substring(SOURCE_PREFIX.length(), own.source().length() - sourceSuffix.length());
  }

  /** The topmost mount at the path, if it is this host's. */
  public Optional<MountTable.Mount> at(Path path) throws IOException {
    return MountTable.own()
        .holding(path)
        .filter(mount -> isOwn(mount) && mount.point().equals(path.toString()));
  }

  /** Makes sure that the path is an empty directory that can take a mount. */
  public void prepare(Path path) throws IOException {
    Optional<MountTable.Mount> holder = MountTable.own().holding(path);
    if (holder.isPresent() && holder.get().point().equals(path.toString())) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          holder.get().source() + " is already mounted at " + path,
          "unmount it, or name another directory");
    }
    if (holder.filter(MountPoints::isFileSystem).isPresent()) {
      throw invalid(
          path, "lies in the mount " + holder.get().point(), "name a directory outside it");
    }
    try (Stream<Path> entries = Files.list(Files.createDirectories(path))) {
      if (entries.findAny().isPresent()) {
        throw invalid(
            path,
            "is not empty, and a mount would hide its files",
            "name an empty or new directory");
      }
    } catch (FileAlreadyExistsException e) {
      throw invalid(e.getFile(), "is not a directory", "name an empty or new directory");
    } catch (FileSystemException e) {
      throw invalid(
          path, "can't be used as a directory (" + e.getMessage() + ")", "name another one");
    }
  }

  /**
   * @throws KurveException IN_USE
   */
  public void unmount(String path) throws PosixException {
    try {
      posix.unmount(path, 0);
    } catch (PosixException e) {
      if (!e.is(Errno.EBUSY)) {
        throw e;
      }
      throw new KurveException(
          ErrorCode.IN_USE,
          path + " is in use: a program has a file open there, or its working directory",
          "end that program (`fuser -vm " + path + "` names it), or unmount with --force",
          e);
    }
  }

  /** Aborts the mount's connection, and takes the mount out of the directory tree. */
  public void detach(String path) throws PosixException {
    try {
      posix.unmount(path, Posix.MNT_FORCE | Posix.MNT_DETACH);
    } catch (PosixException e) {
      if (!e.is(Errno.EINVAL) && !e.is(Errno.ENOENT)) { // not mounted any more is fine
        throw e;
      }
    }
  }

  private boolean isOwn(MountTable.Mount mount) {
    return isFileSystem(mount) && mount.source().endsWith(sourceSuffix);
  }

  private static boolean isFileSystem(MountTable.Mount mount) {
    return mount.type().equals(MountTable.SHARED_TYPE);
  }

  private static KurveException invalid(Object path, String cause, String remedy) {
    return new KurveException(ErrorCode.INVALID_ARGUMENT, path + " " + cause, remedy);
  }
}
