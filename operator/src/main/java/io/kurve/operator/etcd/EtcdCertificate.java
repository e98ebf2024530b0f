package io.kurve.operator.etcd;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Base64;
import java.util.List;

/**
 * The one certificate of a cluster's etcd, signed by itself: members and MDS show it and trust it
 * alone, so that no other pod can read or change the metadata. Both parts are PEM.
 */
public record EtcdCertificate(String certificate, String key) {

  private static final String ALIAS = "etcd";
  private static final Duration LIMIT = Duration.ofMinutes(2);

  /** By the JDK's keytool: its library can read certificates but not make them. */
  public static EtcdCertificate make(List<String> hosts) {
    try {
      Path folder = Files.createTempDirectory("kurve-certificate");
      Path store = folder.resolve("etcd.p12");
      try {
        keytool(store, hosts);
        KeyStore made = KeyStore.getInstance(store.toFile(), password());
        return new EtcdCertificate(
            pem("CERTIFICATE", made.getCertificate(ALIAS).getEncoded()),
            pem("PRIVATE KEY", made.getKey(ALIAS, password()).getEncoded()));
      } finally {
        Files.deleteIfExists(store);
        Files.delete(folder);
      }
    } catch (IOException | GeneralSecurityException e) {
      throw new KurveException(
          ErrorCode.INTERNAL,
          "can't create a certificate for etcd: " + e.getMessage(),
          "the operator needs keytool and /tmp",
          e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new KurveException(ErrorCode.UNAVAILABLE, "the operator is stopping", "", e);
    }
  }

  private static void keytool(Path store, List<String> hosts)
      throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-J-XX:TieredStopAtLevel=1",
                "-genkeypair",
                "-keystore",
                store.toString(),
                "-storepass",
                new String(password()),
                "-alias",
                ALIAS,
                "-keyalg",
                "EC",
                "-groupname",
                "secp256r1",
                "-dname",
                "CN=kurve etcd",
                // No node's clock is so far behind, and no cluster must stop because a date has
                // come.
                "-startdate",
                "-7d",
                "-validity",
                "36500",
                "-ext",
                "BasicConstraints=ca:true",
                "-ext",
                "ExtendedKeyUsage=serverAuth,clientAuth",
                "-ext",
                "SubjectAlternativeName=dns:" + String.join(",dns:", hosts))
            .redirectErrorStream(true)
            .start();
    if (!process.waitFor(LIMIT)) {
      process.destroyForcibly();
      throw new IOException("keytool did not finish");
    }
    if (process.exitValue() != 0) {
      throw new IOException(
          new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
    }
  }

  /** Guards nothing: the file lives for a moment, in a folder of this user alone. */
  private static char[] password() {
    return "passing".toCharArray();
  }

  private static String pem(String kind, byte[] content) {
    String lines = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
    return "-----BEGIN " + kind + "-----\n" + lines + "\n-----END " + kind + "-----\n";
  }

  /** Without the key. */
  @Override
  public String toString() {
    return certificate;
  }
}
