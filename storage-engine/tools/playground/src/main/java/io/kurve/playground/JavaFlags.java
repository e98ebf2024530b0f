package io.kurve.playground;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Gets a server's JVM flags from the script kurve-flags, which the launchers use too. */
final class JavaFlags {
  /** The launcher sets this property to the script's path. */
  private static final String SCRIPT_PROPERTY = "kurve.flags";

  private JavaFlags() {}

  static List<String> of(String role) {
    String script = System.getProperty(SCRIPT_PROPERTY, "kurve-flags");
    try {
      return List.of(run(script, role).split(" +", -1));
    } catch (IOException e) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          script + " gave no JVM flags for the " + role + ": " + e.getMessage(),
          "start the playground with the launcher of a complete checkout or package",
          e);
    }
  }

  private static String run(String script, String role) throws IOException {
    Process process =
        new ProcessBuilder(script, "playground", role)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (InputStream output = process.getInputStream()) {
      String flags = new String(output.readAllBytes(), StandardCharsets.UTF_8).strip();
      int exit = process.onExit().join().exitValue();
      if (exit != 0) {
        throw new IOException("exit code " + exit);
      }
      return flags;
    }
  }
}
