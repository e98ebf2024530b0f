package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.kurve.admin.ClusterFile;
import io.kurve.core.security.TlsMode;
import io.kurve.pki.CertificateFolder;
import io.kurve.pki.CertificateFolder.Change;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code playground up --tls} and {@code cluster make-certificates} on running servers. */
final class PlaygroundTlsIT {
  private static final List<String> SERVERS =
      List.of("mds-1", "chunkserver-1", "chunkserver-2", "chunkserver-3", "metaserver-1", "host-1");

  @Test
  @Tag("long")
  void switchesBothWaysAndReplacesTheCaUnderIo(@TempDir Path folder) throws Exception {
    try (TestPlayground playground =
        TestPlayground.up(folder, "--size", "64MiB", "--disk-size", "1GiB", "--copysets", "4")) {
      Path plainFile = playground.directory().resolve("plain.yaml");
      Files.copy(playground.directory().resolve(ClusterFile.NAME), plainFile);
      String[] plainCommand = {"volume", "list", "--cluster", plainFile.toString()};
      Path files = folder.resolve("files");
      playground.json("fs", "create", "files", "--size", "64MiB");
      playground.json("fs", "mount", "files", files.toString());
      Written written = new Written(playground.device());
      try (SteadyFio _ = SteadyFio.gentle(playground.device())) {
        for (String setting : List.of("optional", "required")) {
          playground.upAgain("--tls", setting);
          assertMode(playground, setting);
          written.awaitProgress();
          Files.writeString(files.resolve(setting), setting);
          assertThat(Shell.kurve(plainCommand).exit())
              .isEqualTo(setting.equals("optional") ? 0 : 8);
        }

        String tls = playground.directory().resolve("tls").toString();
        for (String step : List.of("trust", "reissue", "drop")) {
          String json =
              Shell.kurve("cluster", "make-certificates", tls, "--replace-ca", step, "-o", "json")
                  .ok()
                  .out();
          Instant expiry = Instant.parse(new ObjectMapper().readTree(json).get("expires").asText());
          awaitReload(playground, step.equals("drop") ? 1 : 2, expiry);
          written.awaitProgress();
          Files.writeString(files.resolve(step), step);
        }

        playground.upAgain("--tls", "off");
        assertMode(playground, "accept");
        Shell.kurve(plainCommand).ok();
        written.awaitProgress();
      }
      for (String name : List.of("optional", "required", "trust", "reissue", "drop")) {
        assertThat(files.resolve(name)).hasContent(name);
      }
      playground.awaitWhole();
    }
  }

  @Test
  @Tag("long")
  void comesBackAfterItsCertificatesExpired(@TempDir Path folder) throws Exception {
    try (TestPlayground playground =
        TestPlayground.up(
            folder,
            "--tls",
            "required",
            "--size",
            "64MiB",
            "--disk-size",
            "512MiB",
            "--copysets",
            "4")) {
      playground.kurve("playground", "down").ok();
      Path tls = playground.directory().resolve("tls");
      Files.move(tls, folder.resolve("valid"));
      Change create =
          new Change(
              Optional.of(
                  ClusterFile.read(playground.directory().resolve(ClusterFile.NAME)).cluster()),
              Optional.of(TlsMode.REQUIRED),
              Optional.empty(),
              Optional.empty(),
              false);
      Instant twoYearsAgo = Instant.now().minus(Duration.ofDays(730));
      assertThat(new CertificateFolder(tls).update(create, twoYearsAgo).expiry()).isInThePast();

      playground.upAgain();
      assertThat(tls.resolve("mds/mode")).hasContent("required");
      playground.awaitWhole();
      Shell.run("dd", "if=/dev/zero", "of=" + playground.device(), "count=8", "conv=fsync").ok();
    }
  }

  private static void assertMode(TestPlayground playground, String mode) throws Exception {
    for (String server : SERVERS) {
      assertThat(playground.metric(server, "kurve_tls_mode", mode)).as(server).isEqualTo(1);
    }
  }

  private static void awaitReload(TestPlayground playground, int authorities, Instant expiry)
      throws Exception {
    for (String server : SERVERS) {
      Deadline.await(
          server + " has the new files",
          () ->
              playground.metric(server, "kurve_tls_trusted_authorities", "") == authorities
                  && (long)
                          playground.metric(
                              server, "kurve_tls_certificate_expiry_timestamp_seconds", "")
                      == expiry.getEpochSecond());
    }
  }
}
