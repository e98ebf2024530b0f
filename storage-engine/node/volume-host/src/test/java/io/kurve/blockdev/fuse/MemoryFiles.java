package io.kurve.blockdev.fuse;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.kurve.core.id.AttachmentId;
import io.kurve.linux.posix.DescriptorOwner;
import io.kurve.linux.posix.OwnedDescriptor;
import io.kurve.linux.posix.OwnedDescriptor.Role;
import io.kurve.linux.posix.Posix;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** Request files without a kernel connection. */
final class MemoryFiles implements AutoCloseable {
  private final Posix posix = new Posix();
  private final DescriptorOwner descriptors = new DescriptorOwner(posix);

  OwnedDescriptor create() throws IOException {
    AttachmentId id = new AttachmentId(descriptors.all().size() + 1L);
    return descriptors.own(id, Role.FLIGHT_TABLE, posix.memoryFile("kurve-test"));
  }

  RequestFile map(OwnedDescriptor file) throws IOException {
    return new RequestFile(posix, file, RequestFile.DEVICE_MARKER_AT);
  }

  static Path path(OwnedDescriptor file) {
    return Path.of("/proc/" + ProcessHandle.current().pid() + "/fd/" + file.number());
  }

  /** The memory that all files take, as the kernel counts it. */
  long allocatedBytes() throws IOException {
    long sectors = 0;
    for (OwnedDescriptor file : descriptors.all()) {
      Process stat = new ProcessBuilder("stat", "-Lc", "%b", path(file).toString()).start();
      sectors +=
          Long.parseLong(
              new String(stat.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip());
    }
    return sectors * 512;
  }

  /**
   * Puts a request into the buffer, as read(2) does. Its body repeats the low byte of its number.
   */
  static RequestBuffer receive(RequestBuffer buffer, int opcode, long unique, int length) {
    buffer.request().asSlice(0, length).fill((byte) unique);
    buffer.request().set(JAVA_INT, 0, length);
    buffer.request().set(JAVA_INT, 4, opcode);
    buffer.request().set(JAVA_LONG, 8, unique);
    return buffer;
  }

  @Override
  public void close() {
    descriptors.all().forEach(one -> descriptors.close(one.attachment(), one.role()));
  }
}
