package io.kurve.crypto;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.KurveException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class MissingLibraryTest {
  /** A process loads the native library at most once, so the test needs one of its own. */
  @Test
  void everyAttemptGetsAnErrorWithARemedy() throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Dcom.amazon.corretto.crypto.provider.useExternalLib=true",
                "-cp",
                System.getProperty("java.class.path"),
                Attempts.class.getName())
            .redirectErrorStream(true)
            .start();

    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(process.waitFor()).as(output).isZero();
    assertThat(output.lines().filter(line -> line.startsWith("UNSUPPORTED")))
        .hasSize(2)
        .allMatch(line -> line.contains("AES-XTS cannot be loaded") && line.contains("noexec"));
  }

  static final class Attempts {
    private Attempts() {}

    public static void main(String[] arguments) {
      for (int attempt = 0; attempt < 2; attempt++) {
        try {
          var _ = new Xts(new byte[Xts.KEY_BYTES]);
        } catch (KurveException failure) {
          System.out.println(failure.code() + " " + failure.oneLine());
        }
      }
    }
  }
}
