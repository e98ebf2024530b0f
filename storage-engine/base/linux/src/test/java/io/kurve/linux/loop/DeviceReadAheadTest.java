package io.kurve.linux.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.AttachmentId;
import io.kurve.linux.posix.DescriptorOwner;
import io.kurve.linux.posix.Posix;
import io.kurve.testkit.disk.LoopDeviceLock;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
@ExtendWith(LoopDeviceLock.class)
class DeviceReadAheadTest {
  private static final AttachmentId ATTACHMENT = new AttachmentId(1);

  @TempDir Path directory;

  @Test
  void aSuccessorKeepsAnAdministratorsValue() throws Exception {
    Posix posix = new Posix();
    LoopDevices loops = new LoopDevices(posix, new DescriptorOwner(posix));
    Path file = Files.write(directory.resolve("file"), new byte[1 << 20]);
    LoopDevice device = loops.configure(ATTACHMENT, file, 4096);
    DeviceSetting setting = new DeviceSetting(device.path().toString(), "read_ahead_kb");
    try {
      setting.write("128");

      loops.inherit(ATTACHMENT, device.number(), file);

      assertThat(setting.read()).isEqualTo("128");
    } finally {
      device.release(() -> {});
    }
  }

  /** A mounted backup would fetch from its bucket what no program reads. */
  @Test
  void aDeviceWithoutChunkserversKeepsItsReadAhead() throws Exception {
    Posix posix = new Posix();
    LoopDevices loops = new LoopDevices(posix, new DescriptorOwner(posix), false);
    Path file = Files.write(directory.resolve("file"), new byte[1 << 20]);
    LoopDevice device = loops.configure(ATTACHMENT, file, 4096);
    try {
      assertThat(new DeviceSetting(device.path().toString(), "read_ahead_kb").read())
          .isNotEqualTo("1024");
    } finally {
      device.release(() -> {});
    }
  }
}
