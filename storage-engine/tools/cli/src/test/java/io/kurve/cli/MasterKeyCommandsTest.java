package io.kurve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.MasterKeyUse;
import io.kurve.core.security.MasterKeyName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class MasterKeyCommandsTest extends CommandLineFixture {
  @Test
  void createAndRotateWritePrivateFilesAndNeverReplaceOne() throws IOException {
    Path keys = folder.resolve("keys");
    assertThat(run("master-key", "create", "prod", "--master-keys", keys.toString())).isZero();
    String first = Files.readString(keys.resolve("prod.1"));
    assertThat(first).matches("[0-9a-f]{64}\n");
    assertThat(printed()).contains("prod.1", "keep a copy").doesNotContain(first.strip());
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(keys.resolve("prod.1"))))
        .isEqualTo("rw-------");

    assertThat(run("master-key", "create", "prod", "--master-keys", keys.toString())).isEqualTo(4);
    assertThat(run("master-key", "rotate", "prod", "--master-keys", keys.toString(), "-o", "json"))
        .isZero();

    assertThat(json().get("version").asInt()).isEqualTo(2);
    assertThat(keys.toFile().list()).containsExactlyInAnyOrder("prod.1", "prod.2");
    assertThat(Files.readString(keys.resolve("prod.1")))
        .isEqualTo(first)
        .isNotEqualTo(Files.readString(keys.resolve("prod.2")));
  }

  @Test
  void badInputWritesNothing() throws IOException {
    Files.writeString(folder.resolve("remote.vault"), "");
    String keys = folder.toString();

    assertThat(run("master-key", "create", "../up", "--master-keys", keys)).isEqualTo(2);
    assertThat(run("master-key", "rotate", "absent", "--master-keys", keys)).isEqualTo(3);
    assertThat(run("master-key", "rotate", "remote", "--master-keys", keys)).isEqualTo(2);
    assertThat(run("master-key", "create", "a", "--master-keys", clusterFile.toString()))
        .isEqualTo(2);
    assertThat(cluster("master-key", "create", "a")).isEqualTo(2);

    assertThat(said()).contains("--master-keys");
    assertThat(folder.toFile().list()).containsExactlyInAnyOrder("kurve.yaml", "remote.vault");
  }

  @Test
  void theListShowsVersionsInUseAndProblems() throws IOException {
    fake.masterKeys.add(
        new MasterKeyUse(
            new MasterKeyName("prod"),
            Optional.of(2),
            new TreeMap<>(Map.of(1, 3, 2, 5)),
            3,
            Optional.empty()));
    fake.masterKeys.add(
        new MasterKeyUse(
            new MasterKeyName("remote"),
            Optional.empty(),
            new TreeMap<>(),
            0,
            Optional.of("Vault is sealed")));

    assertThat(cluster("master-key", "list")).isZero();
    assertThat(printed())
        .contains(
            "3 (version 1), 5 (version 2)",
            "rewrapping, 3 left",
            "unavailable",
            "\nVault is sealed");
    assertThat(cluster("master-key", "list", "-o", "json")).isZero();
    assertThat(json().at("/master_keys/0/in_use/1/volumes").asInt()).isEqualTo(5);
  }

  @Test
  void volumesShowTheirMasterKey() throws IOException {
    assertThat(cluster("volume", "create", "plain", "--size", "1GiB")).isZero();
    assertThat(cluster("volume", "list")).isZero();
    assertThat(printed()).doesNotContain("MASTER KEY");

    assertThat(cluster("volume", "create", "db", "--size", "1GiB", "--master-key", "prod"))
        .isZero();

    assertThat(cluster("volume", "list")).isZero();
    assertThat(printed()).contains("MASTER KEY").containsPattern("db .* prod");
    assertThat(cluster("volume", "info", "db", "-o", "json")).isZero();
    assertThat(json().get("master_key").asText()).isEqualTo("prod");
  }

  @Test
  void aCloneCannotGetAnotherMasterKey() {
    assertThat(cluster("volume", "create", "plain", "--size", "1GiB")).isZero();

    assertThat(cluster("volume", "create", "copy", "--from", "plain", "--master-key", "prod"))
        .isEqualTo(2);

    assertThat(said()).contains("is not encrypted", "restore");
    assertThat(cluster("volume", "info", "copy")).isEqualTo(3);
  }
}
