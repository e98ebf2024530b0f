package io.kurve.operator.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.id.ClusterId;
import io.kurve.core.security.CertificateRole;
import io.kurve.operator.etcd.EtcdCertificates.Issuer;
import io.kurve.pki.CertificateAuthority;
import io.kurve.pki.CertificateFacts;
import io.kurve.pki.Issued;
import io.kurve.testkit.log.Conditions;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three real members, with the files and the TLS options that they have in their pods. */
@Tag("long")
class EtcdRotationTest {
  private static final List<Integer> MEMBERS = List.of(0, 1, 2);
  private static final String HOST = "127.0.0.1";
  private static final String PASSWORD = "password";

  @TempDir Path folder = Path.of("");

  /** Each member's client port, and then each member's peer port. */
  private final List<Integer> ports = new ArrayList<>();

  private final Map<Integer, Process> running = new HashMap<>();

  @AfterEach
  void stopAll() throws InterruptedException {
    for (Process member : running.values()) {
      member.destroyForcibly().waitFor();
    }
  }

  @Test
  void ruleS6TheSharedCertificateIsReplacedWithAQuorumThroughoutAndFailsAfterwards()
      throws Exception {
    Instant now = Instant.now();
    Issuer issuer = new Issuer(CertificateAuthority.create("etcd", now), List.of(HOST), now);
    Issued retired = selfSigned();
    EtcdCertificates current = EtcdCertificates.shared(retired);
    choosePorts();
    mount(current.member());
    for (int member : MEMBERS) {
      start(member);
    }
    awaitQuorum(current.client());

    for (int step = 1; step <= 3; step++) {
      EtcdCertificates next = current.next(issuer, true);
      mount(next.member());
      for (int member : MEMBERS) {
        Objects.requireNonNull(running.remove(member)).destroyForcibly().waitFor();
        // Clients restart last, so both kinds must be served by the two remaining members.
        awaitQuorum(current.client());
        start(member);
        awaitQuorum(next.client());
      }
      current = next;
    }

    Issued node =
        CertificateAuthority.create("cluster", now)
            .issue(ClusterId.parse(UUID.randomUUID().toString()), CertificateRole.NODE, now);
    for (Issued refused : List.of(retired, node)) {
      EtcdCredentials credentials = new EtcdCredentials(refused, current.client().trusted());
      for (int port : ports) {
        assertThatThrownBy(() -> health(port, credentials)).isInstanceOf(IOException.class);
      }
    }

    EtcdCredentials renewed = issuer.first().member();
    mount(renewed);
    awaitQuorum(current.client());
    try (SSLSocket socket = connect(ports.getFirst(), current.client())) {
      String presented =
          pem("CERTIFICATE", socket.getSession().getPeerCertificates()[0].getEncoded());
      assertThat(CertificateFacts.of(presented)).isEqualTo(renewed.own().facts());
    }
  }

  private void choosePorts() throws IOException {
    List<ServerSocket> sockets = new ArrayList<>();
    for (int i = 0; i < 2 * MEMBERS.size(); i++) {
      sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
      ports.add(sockets.getLast().getLocalPort());
    }
    for (ServerSocket socket : sockets) {
      socket.close();
    }
  }

  /** As a kubelet does, it changes all files at once, also under running members. */
  private void mount(EtcdCredentials credentials) throws IOException {
    Path files = Files.createTempDirectory(folder, "files");
    for (Map.Entry<String, String> file : credentials.toFiles().entrySet()) {
      Files.writeString(files.resolve(file.getKey()), file.getValue());
    }
    Files.move(
        Files.createSymbolicLink(folder.resolve("link"), files),
        folder.resolve("secret"),
        StandardCopyOption.ATOMIC_MOVE);
  }

  private void start(int member) throws IOException {
    String peers =
        MEMBERS.stream()
            .map(one -> "m" + one + "=" + peerUrl(one))
            .collect(Collectors.joining(","));
    String command =
        """
        etcd --name m%1$d --data-dir m%1$d --enable-grpc-gateway=false --pre-vote
        --initial-cluster %2$s --listen-peer-urls %3$s --initial-advertise-peer-urls %3$s
        --listen-client-urls %4$s --advertise-client-urls %4$s
        --cert-file %5$s --key-file %6$s --trusted-ca-file %5$s --client-cert-auth
        --peer-cert-file %5$s --peer-key-file %6$s --peer-trusted-ca-file %5$s
        --peer-client-cert-auth --experimental-peer-skip-client-san-verification
        """
            .formatted(
                member,
                peers,
                peerUrl(member),
                "https://" + HOST + ":" + ports.get(member),
                "secret/bundle.crt",
                "secret/tls.key");
    running.put(member, run(List.of(command.strip().split("\\s+"))));
  }

  private String peerUrl(int member) {
    return "https://" + HOST + ":" + ports.get(MEMBERS.size() + member);
  }

  private Process run(List<String> command) throws IOException {
    return new ProcessBuilder(command)
        .directory(folder.toFile())
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(folder.resolve("log").toFile()))
        .start();
  }

  /** etcd's health check is a read through the quorum. */
  private void awaitQuorum(EtcdCredentials client) {
    for (int member : running.keySet()) {
      Conditions.await(
          "member " + member + " has a quorum",
          Duration.ofMinutes(1),
          () -> {
            try {
              return health(ports.get(member), client).contains("\"health\":\"true\"");
            } catch (IOException _) {
              return false;
            }
          });
    }
  }

  private static String health(int port, EtcdCredentials client) throws IOException {
    try (SSLSocket socket = connect(port, client)) {
      socket
          .getOutputStream()
          .write("GET /health HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.UTF_8));
      byte[] reply = socket.getInputStream().readAllBytes();
      if (reply.length == 0) {
        throw new IOException("etcd closed the connection");
      }
      return new String(reply, StandardCharsets.UTF_8);
    }
  }

  private static SSLSocket connect(int port, EtcdCredentials client) throws IOException {
    try {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      byte[] key =
          Base64.getMimeDecoder().decode(client.own().keyPem().replaceAll("-----.*-----", ""));
      store.setKeyEntry(
          "own",
          KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(key)),
          PASSWORD.toCharArray(),
          certificates(client.own().certificatePem()));
      KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
      keys.init(store, PASSWORD.toCharArray());
      store.deleteEntry("own");
      for (Certificate authority : certificates(client.trusted())) {
        store.setCertificateEntry("ca" + store.size(), authority);
      }
      TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
      trust.init(store);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
      SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket(HOST, port);
      socket.setSoTimeout(10_000);
      return socket;
    } catch (GeneralSecurityException e) {
      throw new AssertionError(e);
    }
  }

  private static Certificate[] certificates(String pem) throws GeneralSecurityException {
    return CertificateFactory.getInstance("X.509")
        .generateCertificates(new ByteArrayInputStream(pem.getBytes(StandardCharsets.UTF_8)))
        .toArray(Certificate[]::new);
  }

  /** As earlier releases made it. */
  private Issued selfSigned() throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of(Path.of(System.getProperty("java.home"), "bin/keytool").toString()));
    command.addAll(
        List.of(
            """
            -genkeypair -keystore old.p12 -storepass %s -alias etcd -keyalg EC -groupname secp256r1
            -dname CN=etcd -startdate -7d -validity 36500 -ext BasicConstraints=ca:true
            -ext ExtendedKeyUsage=serverAuth,clientAuth -ext SubjectAlternativeName=ip:%s\
            """
                .formatted(PASSWORD, HOST)
                .split("\\s+")));
    assertThat(run(command).waitFor()).isZero();
    KeyStore store =
        KeyStore.getInstance(folder.resolve("old.p12").toFile(), PASSWORD.toCharArray());
    return new Issued(
        pem("CERTIFICATE", store.getCertificate("etcd").getEncoded()),
        pem("PRIVATE KEY", store.getKey("etcd", PASSWORD.toCharArray()).getEncoded()));
  }

  private static String pem(String kind, byte[] content) {
    String lines = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
    return "-----BEGIN " + kind + "-----\n" + lines + "\n-----END " + kind + "-----\n";
  }
}
