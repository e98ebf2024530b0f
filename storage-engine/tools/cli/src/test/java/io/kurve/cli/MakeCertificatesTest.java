package io.kurve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.pki.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class MakeCertificatesTest extends CommandLineFixture {
  private static final String ID = "8d5b0c1e-0000-4000-8000-000000000001";

  @Test
  void makesTheFoldersAndReplacesTheCaWithTheAdministrators() throws IOException {
    assertThat(make("--cluster-id", ID, "--mode", "optional")).isZero();
    assertThat(printed()).contains("mode: optional", "new certificates: admin, mds, chunkserver");

    CertificateAuthority own = CertificateAuthority.create("own", Instant.now());
    String certificate = write("own.crt", own.certificatePem());
    String key = write("own.key", own.keyPem());
    assertThat(make("--ca-cert", certificate, "--ca-key", key)).isEqualTo(4);
    assertThat(make("--ca-cert", certificate, "--ca-key", key, "--replace-ca", "trust")).isZero();
    assertThat(printed()).contains("continue with --replace-ca reissue");
    assertThat(make("--replace-ca", "reissue")).isZero();
    assertThat(make("--replace-ca", "drop", "-o", "json")).isZero();
    assertThat(printed()).contains("ca_fingerprint", own.facts().fingerprint(), "next_step");
    assertThat(folder.resolve("tls/node/ca.crt")).hasContent(own.certificatePem());
  }

  @Test
  void badInputCreatesNothing() throws IOException {
    String text = write("text", "no certificate");
    assertThat(make()).isEqualTo(3);
    assertThat(make("--cluster-id", "x")).isEqualTo(2);
    assertThat(make("--cluster-id", ID, "--mode", "on")).isEqualTo(2);
    assertThat(make("--cluster-id", ID, "--ca-key", text)).isEqualTo(2);
    assertThat(make("--cluster-id", ID, "--ca-cert", text + "x", "--ca-key", text)).isEqualTo(3);
    assertThat(make("--cluster-id", ID, "--ca-cert", text, "--ca-key", text)).isEqualTo(2);
    assertThat(run("cluster", "make-certificates", text, "--cluster-id", ID)).isEqualTo(2);
    assertThat(folder.resolve("tls")).doesNotExist();
  }

  private String write(String name, String text) throws IOException {
    return Files.writeString(folder.resolve(name), text).toString();
  }

  private int make(String... options) {
    Path tls = folder.resolve("tls");
    return run(
        Stream.concat(Stream.of("cluster", "make-certificates", tls.toString()), Stream.of(options))
            .toArray(String[]::new));
  }
}
