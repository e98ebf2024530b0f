package io.kurve.objectstore;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.InspectableStore;
import io.kurve.core.object.InspectableStore.Listed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Objects as files, on a local disk or a share (rule R12). A file gets its name only when it is
 * complete and synced. The store never creates its root, so a share that is not mounted is an
 * error. It never removes a directory either, so a writer's directory cannot vanish.
 */
public final class FolderStore implements InspectableStore, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FolderStore.class);
  private static final String UPLOADS = ".uploads";
  private static final Duration MAX_UPLOAD_AGE = Duration.ofDays(1);
  private static final String UUID_PATTERN = "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}";

  /** Tells a temporary entry of the root from a foreign one, and hides it from listings. */
  private static final String ROOT_UPLOAD = ".upload-";

  /** All parts of keys have this form, unlike a NAS's .snapshot, @eaDir, #recycle or lost+found. */
  private static final Pattern KEY_PART = Pattern.compile("[a-z0-9][-a-z0-9._]*");

  private static final int MAX_THREADS = 16;
  private static final int MAX_READINGS = 50;

  /** The JDK copies each transfer through a direct buffer, which the thread then keeps. */
  private static final int MAX_TRANSFER_BYTES = 1 << 20;

  /** Java reports no errno, so a failed write with less space than this counts as a full disk. */
  private static final long MIN_FREE_BYTES = 32 << 20;

  /** Reads the names in a directory, in any order. */
  public interface DirectoryReader {
    Set<String> names(Path directory) throws IOException;
  }

  private interface FileCall<T> {
    T run() throws IOException;
  }

  private final Path root;
  private final String rootKey;
  private final FolderAccess access;
  private final DirectoryReader directories;
  private final Set<Path> durableDirectories = ConcurrentHashMap.newKeySet();

  /** Not virtual threads, because file I/O would hold their few carriers. */
  private final ExecutorService threads =
      Executors.newFixedThreadPool(
          MAX_THREADS, Thread.ofPlatform().name("folder-", 0).daemon().factory());

  /**
   * @param rootKey the existing directory below {@code parent} with which all keys begin, with its
   *     slash
   */
  public FolderStore(Path parent, String rootKey) {
    this(parent, rootKey, FolderStore::readOnce);
  }

  public FolderStore(Path parent, String rootKey, DirectoryReader directories) {
    this.root = parent.resolve(rootKey).toAbsolutePath();
    this.rootKey = rootKey;
    this.access = new FolderAccess(root);
    this.directories = directories;
    requireRoot();
  }

  private void requireRoot() {
    if (!Files.isDirectory(root)) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "the backup folder " + root + " is missing or inaccessible",
          "mount the share; if it has never held backups, create this folder on it");
    }
  }

  @Override
  public boolean mayHideFolders() {
    return true;
  }

  @Override
  public CompletionStage<Void> put(String key, ByteBuffer content) {
    return change(
        key,
        () -> {
          Path file = pathOf(key);
          Path directory = Objects.requireNonNull(file.getParent());
          Path upload = newUpload();
          createDirectory(directory);
          try {
            write(upload, content.slice());
            access.applyToFile(upload);
            Files.move(upload, file, StandardCopyOption.ATOMIC_MOVE);
          } catch (IOException failure) {
            // Before the deletion frees space.
            KurveException explained = explain("write", key, failure);
            Files.deleteIfExists(upload);
            throw explained;
          }
          sync(directory);
          return true;
        });
  }

  private static void write(Path file, ByteBuffer content) throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      int done = 0;
      while (done < content.limit()) {
        done +=
            channel.write(
                content.slice(done, Math.min(MAX_TRANSFER_BYTES, content.limit() - done)));
      }
      channel.force(true);
    }
  }

  private void createDirectory(Path directory) throws IOException {
    if (directory.equals(root) || durableDirectories.contains(directory)) {
      return;
    }
    Path parent = Objects.requireNonNull(directory.getParent());
    createDirectory(parent);
    if (access.passesOnGroup(parent)) {
      try {
        access.applyToDirectory(Files.createDirectory(directory));
      } catch (FileAlreadyExistsException _) {
        // The command that has created it may not have synced it yet.
      }
    } else if (!Files.isDirectory(directory)) {
      createThroughRoot(directory);
    }
    sync(parent);
    durableDirectories.add(directory);
  }

  private void createThroughRoot(Path directory) throws IOException {
    Path temporary = Files.createDirectory(root.resolve(ROOT_UPLOAD + UUID.randomUUID()));
    access.applyToDirectory(temporary);
    try {
      Files.move(temporary, directory);
    } catch (IOException failure) {
      Files.delete(temporary);
      // Another writer may have been faster.
      if (!Files.isDirectory(directory)) {
        throw failure;
      }
    }
  }

  private Path newUpload() throws IOException {
    Path uploads = root.resolve(UPLOADS);
    createDirectory(uploads);
    return access.passesOnGroup(uploads)
        ? uploads.resolve(UUID.randomUUID().toString())
        : root.resolve(ROOT_UPLOAD + UUID.randomUUID());
  }

  private static void sync(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory)) {
      channel.force(true);
    }
  }

  @Override
  public CompletionStage<ByteBuffer> get(String key, long offset, int length) {
    return call(
        "read",
        key,
        () -> {
          try (FileChannel channel = FileChannel.open(pathOf(key))) {
            ByteBuffer content =
                ByteBuffer.allocate(Math.clamp(channel.size() - offset, 0, length));
            int done = 0;
            while (done < content.limit()) {
              int count =
                  channel.read(
                      content.slice(done, Math.min(MAX_TRANSFER_BYTES, content.limit() - done)),
                      offset + done);
              if (count < 0) {
                break;
              }
              done += count;
            }
            return content.limit(done);
          } catch (NoSuchFileException missing) {
            requireRoot();
            throw new KurveException(
                ErrorCode.NOT_FOUND, pathOf(key) + " does not exist", "check the name", missing);
          }
        });
  }

  @Override
  public CompletionStage<Void> delete(String key) {
    return change(
        key,
        () -> {
          Path file = pathOf(key);
          if (Files.deleteIfExists(file)) {
            // The order of deletions must survive a crash: a tombstone goes last.
            sync(Objects.requireNonNull(file.getParent()));
          }
          requireRoot();
          return true;
        });
  }

  /** Deletes the temporary files of commands that were killed at least a day ago. */
  public CompletionStage<Void> deleteOldUploads(Instant now) {
    return change(
        rootKey + UPLOADS,
        () -> {
          deleteOld(root.resolve(UPLOADS), "", now);
          deleteOld(root, ROOT_UPLOAD, now);
          return true;
        });
  }

  private void deleteOld(Path directory, String prefix, Instant now) throws IOException {
    names(directory, Pattern.compile(Pattern.quote(prefix) + UUID_PATTERN))
        .forEach(name -> deleteIfOld(directory.resolve(name), now));
  }

  /** A file that stays costs only its space, so it must not stop a backup. */
  private static void deleteIfOld(Path upload, Instant now) {
    try {
      if (attributes(upload)
          .filter(file -> file.lastModifiedTime().toInstant().plus(MAX_UPLOAD_AGE).isBefore(now))
          .isPresent()) {
        Files.deleteIfExists(upload);
      }
    } catch (IOException refused) {
      LOG.warn("the temporary file {} of an interrupted command stays", upload, refused);
    }
  }

  @Override
  public CompletionStage<List<Listed>> inspect(String prefix, String after, int limit) {
    return call(
        "list",
        prefix,
        () -> {
          List<Listed> page = new ArrayList<>();
          // Holds names whose type is not known yet, and directories with their slash.
          Queue<String> pending = new PriorityQueue<>();
          pending.add(
              rootKey.startsWith(prefix)
                  ? rootKey
                  : prefix.substring(0, prefix.lastIndexOf('/') + 1));
          while (!pending.isEmpty() && page.size() < limit) {
            String key = pending.remove();
            if (key.endsWith("/")) {
              stableNames(pathOf(key)).stream()
                  .map(name -> key + name)
                  // '0' follows '/', so the second test keeps a directory that has later keys.
                  .filter(child -> child.startsWith(prefix) && (child + "0").compareTo(after) > 0)
                  .forEach(pending::add);
              continue;
            }
            Optional<BasicFileAttributes> file = attributes(pathOf(key));
            if (file.filter(BasicFileAttributes::isDirectory).isPresent()) {
              if (!leadsBack(pathOf(key))) {
                pending.add(key + "/");
              }
            } else if (key.compareTo(after) > 0) {
              // Also if it has just been deleted, because the reading may have missed its
              // replacement.
              page.add(new Listed(key, file.map(BasicFileAttributes::size).orElse(0L), false));
            }
          }
          requireRoot();
          return page;
        });
  }

  /**
   * Whether a link leads to a directory through which it was reached, so that a listing would not
   * end. Other links are followed, because a sweep deletes the blocks of manifests that it misses.
   */
  private boolean leadsBack(Path directory) throws IOException {
    if (!Files.isSymbolicLink(directory)) {
      return false;
    }
    Path target = directory.toRealPath();
    for (Path above = directory.getParent(); above != null; above = above.getParent()) {
      if (above.toRealPath().startsWith(target)) {
        return true;
      }
    }
    return false;
  }

  /** One reading of a changing directory can miss both a deleted entry and its replacement. */
  private List<String> stableNames(Path directory) throws IOException {
    Set<String> previous = names(directory, KEY_PART);
    for (int reading = 1; reading < MAX_READINGS; reading++) {
      Set<String> current = names(directory, KEY_PART);
      if (current.equals(previous)) {
        return List.copyOf(current);
      }
      previous = current;
    }
    throw new IOException("the directory has changed during each of " + MAX_READINGS + " readings");
  }

  private Set<String> names(Path directory, Pattern wanted) throws IOException {
    try {
      return directories.names(directory).stream()
          .filter(wanted.asMatchPredicate())
          .collect(Collectors.toSet());
    } catch (NoSuchFileException _) {
      requireRoot();
      return Set.of();
    }
  }

  private static Set<String> readOnce(Path directory) throws IOException {
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
      Set<String> names = new HashSet<>();
      entries.forEach(entry -> names.add(String.valueOf(entry.getFileName())));
      return names;
    } catch (DirectoryIteratorException failure) {
      throw new IOException(failure.getMessage(), failure);
    }
  }

  private static Optional<BasicFileAttributes> attributes(Path file) throws IOException {
    try {
      return Optional.of(Files.readAttributes(file, BasicFileAttributes.class));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    } catch (FileSystemException failure) {
      // Java reports no errno, so a failing link to another link counts as a loop.
      if (Files.isSymbolicLink(file)
          && Files.isSymbolicLink(file.resolveSibling(Files.readSymbolicLink(file)))) {
        return Optional.empty();
      }
      throw failure;
    }
  }

  private Path pathOf(String key) {
    if (!key.startsWith(rootKey) || key.contains("/..") || key.contains("//")) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT, "the key " + key + " lies outside " + root, "use a bucket");
    }
    return root.resolve(key.substring(rootKey.length()));
  }

  private CompletionStage<Void> change(String key, FileCall<Boolean> work) {
    return call("write", key, work).thenAccept(_ -> {});
  }

  private <T> CompletionStage<T> call(String verb, String key, FileCall<T> work) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return work.run();
          } catch (IOException failure) {
            throw explain(verb, key, failure);
          }
        },
        threads);
  }

  private KurveException explain(String verb, String key, IOException failure) {
    requireRoot();
    durableDirectories.clear();
    boolean writes = verb.equals("write");
    String text = "cannot %s %s in %s: ".formatted(verb, key, root.getParent());
    if (failure instanceof AccessDeniedException || (writes && !Files.isWritable(root))) {
      return new KurveException(
          ErrorCode.REFUSED,
          text + "access is denied, or the share is read-only",
          "give this user write access to " + root + " and everything in it",
          failure);
    }
    if (writes && root.toFile().getUsableSpace() < MIN_FREE_BYTES) {
      return new KurveException(
          ErrorCode.NO_SPACE,
          text + "the file system is full",
          "free space on it or delete old backups, and repeat the command",
          failure);
    }
    return new KurveException(
        ErrorCode.UNAVAILABLE,
        text + failure.getMessage(),
        "check the share and its quota, and repeat the command",
        failure);
  }

  @Override
  public void close() {
    threads.shutdown();
  }
}
