package io.kurve.mds.keystore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.kurve.core.metastore.Bytes;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.MasterKeyFolder;
import io.kurve.core.security.WrappedKey;
import io.kurve.testkit.golden.GoldenFile;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class FolderKeyStoreTest extends KeyStoreFixture {
  @Test
  void goldenFile() throws IOException {
    write("prod.2", "ab".repeat(32));
    byte[] golden = new GoldenFile(getClass(), "wrapped-key-v1.hex").read();

    WrappedKey key = WrappedKey.parse(golden);

    assertThat(HexFormat.of().formatHex(await(store.unwrap(key)).bytes()))
        .isEqualTo("cd".repeat(32));
    assertThat(key.toBytes()).isEqualTo(golden);
    for (int length = 0; length <= golden.length + 1; length++) {
      byte[] other = Arrays.copyOf(golden, length);
      if (length != golden.length) {
        assertThatIllegalArgumentException().isThrownBy(() -> WrappedKey.parse(other));
      }
    }
  }

  @Test
  void theHighestVersionWrapsAndEveryVersionUnwraps() throws IOException {
    MasterKeyFolder keys = new MasterKeyFolder(folder);
    keys.create(NAME);
    write("prod.token", "ignored");
    WrappedKey first = await(store.generate(NAME));
    DataKey key = await(store.unwrap(first));
    for (int version = 2; version <= 10; version++) {
      assertThat(keys.rotate(NAME)).isEqualTo(version);
    }

    WrappedKey rewrapped = await(store.rewrap(first));

    assertThat(await(store.names())).containsExactly(NAME);
    assertThat(rewrapped.version()).isEqualTo(10);
    assertThat(rewrapped.id()).isEqualTo(first.id());
    assertThat(await(store.unwrap(rewrapped))).isEqualTo(key).isEqualTo(await(store.unwrap(first)));
    assertThat(await(store.unwrap(await(store.generate(NAME))))).isNotEqualTo(key);
    assertThat(HexFormat.of().formatHex(first.toBytes()))
        .doesNotContain(HexFormat.of().formatHex(key.bytes()));
  }

  @Test
  void ruleS13AWrongOrMissingVersionUnwrapsNothing() throws IOException {
    write("prod.1", "11".repeat(32));
    WrappedKey key = await(store.generate(NAME));
    byte[] flipped = key.ciphertext().toArray();
    flipped[20] ^= 1;

    assertThat(refusal(store.unwrap(new WrappedKey(NAME, 1, new UUID(1, 2), key.ciphertext()))))
        .contains("is not the one");
    assertThat(refusal(store.unwrap(new WrappedKey(NAME, 1, key.id(), Bytes.copyOf(flipped)))))
        .contains("is not the one");
    write("prod.1", "22".repeat(32));
    assertThat(refusal(store.unwrap(key)))
        .contains("version 1 of master key prod is not the one", "prod.1");
    Files.move(folder.resolve("prod.1"), folder.resolve("prod.2"));
    assertThat(refusal(store.rewrap(key))).contains("version 1 of master key prod is missing");
    Files.delete(folder.resolve("prod.2"));
    assertThat(refusal(store.unwrap(key))).contains("master key prod is missing in " + folder);
  }

  @Test
  void aMalformedNewVersionWrapsNothingAndLeavesTheOldOneWorking() throws IOException {
    write("prod.1", "11".repeat(32) + "\n");
    WrappedKey key = await(store.generate(NAME));

    write("prod.2", "5e".repeat(31));

    assertThat(refusal(store.newestVersion(NAME)))
        .contains("prod.2", "64 hexadecimal")
        .doesNotContain("5e5e");
    assertThat(refusal(store.rewrap(key))).contains("prod.2");
    assertThat(await(store.unwrap(key)).bytes()).hasSize(DataKey.BYTES);
  }

  @Test
  void aMissingOrUnreadableFolderIsExplained() throws IOException {
    assertThat(refusal(new FolderKeyStore(Optional.empty(), Runnable::run).generate(NAME)))
        .contains("--master-keys");
    assertThat(
            await(new FolderKeyStore(Optional.of(folder.resolve("absent")), Runnable::run).names()))
        .isEmpty();
    Files.createDirectory(folder.resolve("prod.1"));
    assertThat(refusal(store.generate(NAME))).contains("can't be read");
  }
}
