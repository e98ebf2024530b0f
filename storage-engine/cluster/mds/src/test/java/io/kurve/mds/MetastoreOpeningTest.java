package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.KurveException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MetastoreOpeningTest {
  @ParameterizedTest
  @ValueSource(strings = {"user=kurve\npassword=", "user=\npassword=secret", "user=kurve", ""})
  void aLoginFileWithoutBothValuesIsRefused(String content, @TempDir Path folder)
      throws IOException {
    Path file = Files.writeString(folder.resolve("login"), content);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));

    assertThatThrownBy(() -> MetastoreOpening.login(Optional.of(file)))
        .isInstanceOf(KurveException.class)
        .hasMessageContaining(file + " does not have the two lines");
  }
}
