package io.kurve.playground;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class S3VariablesTest {
  @Test
  void variablesAreKeptPrivatelyAndNewKeysDropTheOldToken(@TempDir Path folder) throws IOException {
    S3Variables variables = new S3Variables(folder.resolve("aws"));
    assertThat(variables.remember(Map.of("HOME", "/root"))).isFalse();
    assertThat(variables.file()).doesNotExist();

    variables.remember(
        Map.of("AWS_ACCESS_KEY_ID", "a", "AWS_SESSION_TOKEN", "t", "AWS_CA_BUNDLE", "ca.pem"));
    assertThat(variables.remember(Map.of())).isFalse();
    variables.remember(Map.of("AWS_ACCESS_KEY_ID", "b", "AWS_SECRET_ACCESS_KEY", " =\\#\n"));

    assertThat(variables.read())
        .isEqualTo(
            Map.of(
                "AWS_ACCESS_KEY_ID", "b",
                "AWS_SECRET_ACCESS_KEY", " =\\#\n",
                "AWS_CA_BUNDLE", Path.of("ca.pem").toAbsolutePath().toString()));
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(variables.file())))
        .isEqualTo("rw-------");
  }
}
