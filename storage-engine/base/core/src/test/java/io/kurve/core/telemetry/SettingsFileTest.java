package io.kurve.core.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SettingsFileTest {
  @ParameterizedTest
  @ValueSource(strings = {"/a/b", "/12:30/b", "/a:/b", "/a\\:b", "/a\\b", "/a::b"})
  void aListedPathComesBackUnchanged(String path) {
    assertThat(SettingsFile.paths(SettingsFile.listOf(Path.of(path)) + ":/other"))
        .containsExactly(Path.of(path), Path.of("/other"));
  }
}
