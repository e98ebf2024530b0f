package io.kurve.linux.loop;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A file in a block device's folder {@code bdi} in sysfs. A volume host's pod may write only to
 * that part of sysfs.
 *
 * @param device such as {@code /dev/loop0}
 */
record DeviceSetting(String device, String name) {
  String read() throws IOException {
    return Files.readString(file()).strip();
  }

  void write(String value) throws IOException {
    Files.writeString(file(), value, StandardOpenOption.WRITE);
  }

  private Path file() {
    return Path.of("/sys/block").resolve(Path.of(device).getFileName()).resolve("bdi/" + name);
  }
}
