package io.kurve.blockdev.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.KurveException;
import io.kurve.core.security.DataKey;
import io.kurve.fsprotocol.MountKeys;
import io.kurve.linux.posix.Posix;
import io.kurve.testkit.golden.GoldenFile;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class KeyFileTest {
  private static DataKey key(int fill) {
    byte[] bytes = new byte[DataKey.BYTES];
    Arrays.fill(bytes, (byte) fill);
    return new DataKey(bytes);
  }

  @Test
  void aMemoryFileHoldsTheKeysAndRevealsDamage() throws IOException {
    Posix posix = new Posix();
    int descriptor = posix.memoryFile("keys");
    try {
      KeyFile file = KeyFile.of(descriptor);
      assertThatThrownBy(file::read).isInstanceOf(KurveException.class);

      MountKeys keys = new MountKeys(key(1), key(2));
      file.write(keys);
      byte[] stored = Files.readAllBytes(file.path());
      new GoldenFile(KeyFileTest.class, "mount-keys-v1.hex").assertWrites(stored);
      assertThat(file.read()).isEqualTo(keys);

      stored[20] ^= 1;
      Files.write(file.path(), stored);
      assertThatThrownBy(file::read).isInstanceOf(KurveException.class);
    } finally {
      posix.close(descriptor);
    }
  }
}
