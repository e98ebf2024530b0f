package io.kurve.csi.node;

import io.grpc.Status;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.csi.call.CsiException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What this node has staged or is about to, a file for each volume, named by its handle. A note is
 * durable before the volume is attached and goes after it is detached: so a volume can be unstaged
 * without the MDS, and what a crash has left is found. Its lines:
 *
 * <pre>
 *   kurve-staged 1 | the volume's name | block or mount | the staging path
 *   kurve-staged 2 | the same three lines | the volume's id
 * </pre>
 *
 * Version 2 is written only for a volume that was rolled back, whose id differs from its handle's.
 */
record StagedNotes(Path folder) {

  private static final String HEAD = "kurve-staged 1";
  private static final String HEAD_WITH_ID = "kurve-staged 2";

  record Note(
      VolumeHandle handle, VolumeId volume, String volumeName, boolean block, Path staging) {}

  void write(Note note) throws IOException {
    Files.createDirectories(folder);
    Path fresh = folder.resolve("." + note.handle());
    Files.write(
        fresh,
        lines(note),
        StandardOpenOption.CREATE,
        StandardOpenOption.TRUNCATE_EXISTING,
        StandardOpenOption.SYNC);
    Files.move(fresh, file(note.handle()), StandardCopyOption.ATOMIC_MOVE);
    try (FileChannel names = FileChannel.open(folder)) {
      names.force(true);
    }
  }

  private static List<String> lines(Note note) {
    String form = note.block() ? "block" : "mount";
    String staging = note.staging().toString();
    return note.volume().equals(note.handle().volume())
        ? List.of(HEAD, note.volumeName(), form, staging)
        : List.of(
            HEAD_WITH_ID, note.volumeName(), form, staging, Long.toString(note.volume().value()));
  }

  Optional<Note> read(VolumeHandle handle) throws IOException {
    if (Files.notExists(file(handle))) {
      return Optional.empty();
    }
    List<String> lines = Files.readAllLines(file(handle));
    boolean withId =
        lines.size() == 5
            && lines.getFirst().equals(HEAD_WITH_ID)
            && lines.getLast().matches("[1-9][0-9]{0,17}");
    if (!withId && (lines.size() != 4 || !lines.getFirst().equals(HEAD))) {
      throw new CsiException(
          Status.Code.INTERNAL,
          file(handle) + " is damaged or was written by a newer version",
          "run the version that wrote it, or remove it while no pod of this node uses the volume");
    }
    VolumeId volume = withId ? new VolumeId(Long.parseLong(lines.getLast())) : handle.volume();
    return Optional.of(
        new Note(
            handle, volume, lines.get(1), lines.get(2).equals("block"), Path.of(lines.get(3))));
  }

  List<VolumeHandle> all() throws IOException {
    Files.createDirectories(folder);
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .sorted()
          .flatMap(file -> VolumeHandle.parse(file.getFileName().toString()).stream())
          .toList();
    }
  }

  void remove(VolumeHandle handle) throws IOException {
    Files.deleteIfExists(file(handle));
  }

  private Path file(VolumeHandle handle) {
    return folder.resolve(handle.toString());
  }
}
