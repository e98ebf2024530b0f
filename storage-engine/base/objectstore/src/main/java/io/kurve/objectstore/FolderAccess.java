package io.kurve.objectstore;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives new files and directories the owner, group and mode of a store's root. Otherwise a command
 * that root runs would lock out the Jobs, which have another user.
 *
 * <p>A share with {@code root_squash} lets root set neither owner nor group. The group then comes
 * only from a parent with the setgid bit, and Linux clears that bit when someone outside the group
 * changes a directory's mode.
 */
record FolderAccess(Path root) {
  private static final Logger LOG = LoggerFactory.getLogger(FolderAccess.class);
  private static final int SET_GROUP_ID = 02000;
  private static final int OTHERS_SEARCH = 01;
  private static final int DIRECTORY_MODE_BITS = 02777;
  private static final int FILE_MODE_BITS = 0666;

  /** Whether a new entry of this directory gets the group that a new entry of the root gets. */
  boolean passesOnGroup(Path directory) throws IOException {
    return (read(root, "mode") & ~read(directory, "mode") & SET_GROUP_ID) == 0;
  }

  void applyToFile(Path file) throws IOException {
    apply(file, FILE_MODE_BITS);
  }

  void applyToDirectory(Path directory) throws IOException {
    apply(directory, DIRECTORY_MODE_BITS);
  }

  private void apply(Path path, int modeBits) throws IOException {
    int owner = read(root, "uid");
    int mode = read(root, "mode");
    set(path, "gid", read(root, "gid"));
    set(path, "uid", owner);
    // The root's owner may be outside the group. The closed root still keeps everyone else out.
    if (owner != 0
        && (mode & (SET_GROUP_ID | OTHERS_SEARCH)) == SET_GROUP_ID
        && read(path, "uid") != owner) {
      mode |= (mode >> 6) & 07;
    }
    set(path, "mode", mode & modeBits);
  }

  private static int read(Path path, String attribute) throws IOException {
    return (Integer) Files.getAttribute(path, "unix:" + attribute);
  }

  private static void set(Path path, String attribute, int value) {
    try {
      Files.setAttribute(path, "unix:" + attribute, value);
    } catch (IOException refused) {
      LOG.debug("{} keeps its own {}", path, attribute, refused);
    }
  }
}
