package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.admin.ClusterFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The embedded client of each {@link Release} against this build's servers with TLS. */
@Tag("long")
@Timeout(value = 1, unit = TimeUnit.HOURS) // the releases may have to be built
final class ReleasedClientsTlsIT {
  @Test
  void ruleS3ReleasedClientsNeedACertificateOnceTlsIsRequired(@TempDir Path folder)
      throws Exception {
    try (TestPlayground playground =
        TestPlayground.up(folder, "--size", "64MiB", "--disk-size", "1GiB", "--copysets", "4")) {
      Path currentFile = playground.directory().resolve(ClusterFile.NAME);
      Path plainFile = Files.copy(currentFile, currentFile.resolveSibling("plain.yaml"));

      playground.upAgain("--tls", "optional");
      for (Release release : Release.chosen()) {
        writeAndRead(release, plainFile).ok();
      }

      playground.upAgain("--tls", "required");
      for (Release release : Release.chosen()) {
        Shell.Result refused = writeAndRead(release, plainFile);
        assertThat(refused.exit()).as(refused.err()).isEqualTo(8);
        assertThat(refused.err()).contains("TLS");
        if (!release.isBefore(Release.THIRD)) {
          // The playground's own file now names a certificate.
          writeAndRead(release, currentFile).ok();
        }
      }
    }
  }

  /** A read benchmark creates a volume, fills it, reads it and deletes it. */
  private static Shell.Result writeAndRead(Release release, Path clusterFile) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(release.build().resolve("kurve").toString());
    command.addAll(List.of("bench", "--op", "randread", "--seconds", "1", "--warm-up", "0"));
    command.addAll(List.of("--volume-size", "16MiB", "--cluster", clusterFile.toString()));
    return Shell.run(command.toArray(String[]::new));
  }
}
