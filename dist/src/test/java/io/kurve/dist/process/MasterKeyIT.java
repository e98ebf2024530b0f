package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kurve.testkit.security.VaultTestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Master keys on real servers. */
@Tag("long")
final class MasterKeyIT {
  private static final int MIB = 1 << 20;
  private static final int REFUSED = 8;

  @TempDir Path folder = Path.of("/");

  @Test
  void ruleS13ARotatedKeyComesBackFromTheDisksAfterTheMetadataIsLost() throws Exception {
    try (TestPlayground playground =
        TestPlayground.up(folder, "--tls", "required", "--size", "16MiB", "--disk-size", "2GiB")) {
      String export = folder.resolve("export").toString();
      playground.json("metadata", "export", export);
      Path first = Path.of(playground.json("master-key", "create", "prod").get("file").asText());
      JsonNode volume =
          playground.json("volume", "create", "db", "--size", "16MiB", "--master-key", "prod");
      playground.json("volume", "attach", "db");
      DeviceImage image = new DeviceImage(16 * MIB);
      image.write(Path.of("/dev/kurve/db"), 0, MIB);

      Path second = Path.of(playground.json("master-key", "rotate", "prod").get("file").asText());
      awaitSecondVersion(playground);
      Files.delete(first);

      Path aside = Files.move(second, folder.resolve("aside"));
      assertThat(prod(playground).get("problem").asText()).contains("master key prod is missing");
      assertThat(playground.kurve("cluster", "status").out()).contains("KEY_UNAVAILABLE");
      image.write(Path.of("/dev/kurve/db"), MIB, MIB);
      Files.move(aside, second);
      playground.json("volume", "detach", "db");

      recoverFrom(playground, export);

      String recovered = "recovered-" + volume.get("id").asLong();
      playground.json("volume", "attach", recovered);
      image.assertIsOn(Path.of("/dev/kurve", recovered));
      assertThat(playground.log("mds-1")).doesNotContain(Files.readString(second).strip());
    }
  }

  @Test
  void ruleS13AVolumeOutlivesTheRotationAndSealingOfItsVault() throws Exception {
    try (VaultTestServer vault = new VaultTestServer(folder);
        TestPlayground playground =
            TestPlayground.up(
                folder, "--tls", "required", "--size", "16MiB", "--disk-size", "2GiB");
        TestVolumes volumes = new TestVolumes(playground)) {
      Path keys = playground.directory().resolve("master-keys");
      Files.writeString(keys.resolve("prod.token"), vault.enableTransit());
      Files.copy(folder.resolve("vault-ca.pem"), keys.resolve("prod.ca"));
      Files.writeString(
          keys.resolve("prod.vault"),
          "address=" + vault.address() + "\nca-file=prod.ca\ntoken-file=prod.token\n");
      vault.run("write", "-f", "transit/keys/prod");
      Deadline.await("the key in Vault", () -> prod(playground).get("problem").isNull());
      Path device = volumes.create("db", "--size", "16MiB", "--master-key", "prod");
      DeviceImage image = new DeviceImage(16 * MIB);
      image.write(device, 0, MIB);

      vault.run("write", "-f", "transit/keys/prod/rotate");
      awaitSecondVersion(playground);
      vault.run("write", "transit/keys/prod/config", "min_decryption_version=2");

      vault.run("operator", "seal");
      image.write(device, MIB, MIB);
      playground.json("volume", "detach", "db");
      playground.assertRefused(REFUSED, "Vault is sealed", "volume", "attach", "db");

      vault.unseal();
      playground.json("volume", "attach", "db");
      image.assertIsOn(device);
      assertThat(playground.log("mds-1"))
          .doesNotContain(Files.readString(keys.resolve("prod.token")).strip());
    }
  }

  private static void awaitSecondVersion(TestPlayground playground) throws Exception {
    Deadline.await(
        "the end of the rotation", () -> prod(playground).get("rewrapping").asInt() == 0);
    assertThat(prod(playground).at("/in_use/0/version").asInt()).isEqualTo(2);
  }

  private static JsonNode prod(TestPlayground playground) throws Exception {
    JsonNode key = playground.json("master-key", "list").at("/master_keys/1");
    assertThat(key.get("name").asText()).isEqualTo("prod");
    return key;
  }

  private static void recoverFrom(TestPlayground playground, String export) throws Exception {
    String store = playground.process("mds-1").get("store").asText();
    playground.kurve("playground", "down").ok();
    Shell.run("rm", "-r", store).ok();
    playground.json("metadata", "import", export);
    Shell.Running up = playground.start("playground", "up", "--yes");
    Deadline.await(
        "the MDS to see that its store is old",
        () -> playground.kurve("cluster", "status").out().contains("METASTORE_BEHIND"));
    playground.kurve("recover", "--accept-loss").ok();
    Shell.await(up).ok();
  }
}
