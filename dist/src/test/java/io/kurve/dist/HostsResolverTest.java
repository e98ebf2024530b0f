package io.kurve.dist;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolver.LookupPolicy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which look-ups of a pod's process reach DNS. */
final class HostsResolverTest {
  private static final LookupPolicy ANY = LookupPolicy.of(LookupPolicy.IPV4 | LookupPolicy.IPV6);

  @TempDir Path folder = Path.of("");

  private final List<String> queries = new ArrayList<>();
  private final InetAddressResolver dns =
      new InetAddressResolver() {
        @Override
        public Stream<InetAddress> lookupByName(String host, LookupPolicy policy) {
          queries.add(host);
          return Stream.of(InetAddress.ofLiteral("192.0.2.53"));
        }

        @Override
        public String lookupByAddress(byte[] address) {
          queries.add("reverse");
          return "name";
        }
      };

  @Test
  void namesInTheFilesNeverReachDnsAndFollowTheFiles() throws IOException {
    InetAddressResolver resolver = resolver(folder);
    Files.createDirectory(folder.resolve("..data"));
    Files.writeString(folder.resolve("a"), "192.0.2.1 a-mds-0.ns.svc\n");
    Files.writeString(folder.resolve("b"), "\n2001:db8::1 b-mds-0.ns.svc\n");
    assertThat(resolver.lookupByName("a-mds-0.ns.svc", ANY)).containsExactly(ip("192.0.2.1"));
    assertThat(resolver.lookupByName("B-mds-0.ns.svc", ANY)).containsExactly(ip("2001:db8::1"));

    Files.writeString(folder.resolve("a"), "192.0.2.2 a-mds-0.ns.svc\n");
    assertThat(resolver.lookupByName("a-mds-0.ns.svc", ANY)).containsExactly(ip("192.0.2.2"));
    assertThat(queries).isEmpty();
  }

  @Test
  void neitherTheLocalHostNorAnAddressReachesDns() throws IOException {
    InetAddressResolver resolver = resolver(folder);

    assertThat(resolver.lookupByName("node1", ANY)).containsExactly(ip("192.0.2.9"));
    assertThatThrownBy(() -> resolver.lookupByAddress(new byte[4]))
        .isInstanceOf(UnknownHostException.class);
    assertThat(queries).isEmpty();
  }

  @Test
  void dnsAnswersWhatTheFilesDoNot() throws IOException {
    Files.writeString(folder.resolve("a"), "no-address damaged\n");

    assertThat(resolver(folder).lookupByName("s3.test", ANY)).hasSize(1);
    assertThat(resolver(folder).lookupByName("damaged", ANY)).hasSize(1);
    assertThat(resolver(folder.resolve("missing")).lookupByName("other", ANY)).hasSize(1);
    assertThat(queries).containsExactly("s3.test", "damaged", "other");
    assertThat(HostsResolver.of(Map.of(), dns)).isSameAs(dns);
  }

  @Test
  void theJdkUsesTheResolverForEveryLookUpOfAProcess() throws Exception {
    Files.writeString(folder.resolve("a"), "192.0.2.1 localhost\n");
    ProcessBuilder java =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-cp",
            System.getProperty("java.class.path"),
            LookUp.class.getName());
    java.environment().put("KURVE_HOSTS_DIR", folder.toString());

    byte[] output = java.redirectErrorStream(true).start().getInputStream().readAllBytes();

    assertThat(new String(output, StandardCharsets.UTF_8)).contains("[localhost/192.0.2.1]");
  }

  /** Prints the addresses of a name that the system would resolve differently. */
  static final class LookUp {
    private LookUp() {}

    public static void main(String[] arguments) throws UnknownHostException {
      System.out.println(List.of(InetAddress.getAllByName("localhost")));
    }
  }

  private InetAddressResolver resolver(Path files) {
    return HostsResolver.of(
        Map.of("KURVE_HOSTS_DIR", files.toString(), "HOSTNAME", "node1", "POD_IP", "192.0.2.9"),
        dns);
  }

  private static InetAddress ip(String literal) {
    return InetAddress.ofLiteral(literal);
  }
}
