package io.kurve.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.object.Bucket;
import io.kurve.testkit.object.S3TestServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HttpProxyTest {
  private static Optional<HttpProxy> choose(String endpoint, String settings) {
    Map<String, String> variables =
        Pattern.compile(";")
            .splitAsStream(settings)
            .map(setting -> setting.split("=", 2))
            .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
    Bucket bucket = Bucket.parse(endpoint + "/data");
    return S3Settings.read(bucket, variables).proxy(bucket);
  }

  @ParameterizedTest
  @CsvSource({
    "https, HTTPS_PROXY=http://a:1/;HTTP_PROXY=b:2, http://a:1",
    "http, HTTPS_PROXY=a:1;HTTP_PROXY=b:2, http://b:2",
    "https, HTTP_PROXY=b:2, direct",
    "http, HTTPS_PROXY=a:1, direct",
    "https, https_proxy=a;HTTPS_PROXY=b:2, http://a:1080",
    "https, HTTPS_PROXY=;ALL_PROXY=u:p@[::1]:3, http://[::1]:3",
    "https, ALL_PROXY=socks5://a:1, direct"
  })
  void theSchemeChoosesTheVariable(String scheme, String settings, String expected) {
    assertThat(
            choose(scheme + "://s3.example", settings)
                .map(proxy -> proxy.address().toString())
                .orElse("direct"))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "s3.example, *, true",
    "s3.example, 'a, EXAMPLE', true",
    "s3.ns.svc., .svc, true",
    "s3.example, *.example, true",
    "s3.example:9000, s3.example:9000, true",
    "s3.example, ',ample,s3', false",
    "10.1.2.3, 10.0.0.0/15, true",
    "10.2.2.3, 10.0.0.0/15, false",
    "10.1.2.3, '2.3,::/0', false",
    "[fd00::1], fd00::/8, true",
    "[::1], ::1, true"
  })
  void noProxyHasDomainsAddressesAndRanges(String host, String list, boolean direct) {
    assertThat(choose("https://" + host, "HTTPS_PROXY=a:1;NO_PROXY=" + list).isEmpty())
        .isEqualTo(direct);
  }

  @Test
  void anUnusableProxyIsRefusedWithoutItsPassword() {
    assertThatThrownBy(() -> choose("https://s3.example", "HTTPS_PROXY=socks5://u:secret@a:1"))
        .hasMessage("HTTPS_PROXY does not name an HTTP proxy");
  }

  @Test
  void anHttpsEndpointIsTunnelledWithTheLogin() throws Exception {
    List<String> received = new CopyOnWriteArrayList<>();
    try (ServerSocket proxy = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      Thread.ofPlatform().daemon().start(() -> demandLogins(proxy, received));
      String address = "127.0.0.1:" + proxy.getLocalPort();
      Map<String, String> variables = new HashMap<>(S3TestServer.KEYS);
      variables.put("HTTPS_PROXY", "http://me:p%40ss+@" + address);
      try (S3ObjectStore store =
          new S3ObjectStore(Bucket.parse("https://" + address + "/data"), variables)) {
        S3ObjectStoreTest.assertFails(
            store.list("", "", 1),
            ErrorCode.REFUSED,
            "through the proxy http://" + address + " from HTTPS_PROXY — give the proxy's login");
      }
      assertThat(received)
          .contains(
              "CONNECT " + address + " HTTP/1.1",
              "Proxy-Authorization: Basic "
                  + Base64.getEncoder()
                      .encodeToString("me:p@ss+".getBytes(StandardCharsets.UTF_8)));
    }
  }

  private static void demandLogins(ServerSocket proxy, List<String> received) {
    while (!proxy.isClosed()) {
      try (Socket client = proxy.accept()) {
        new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.UTF_8))
            .lines()
            .takeWhile(line -> !line.isEmpty())
            .forEach(received::add);
        client
            .getOutputStream()
            .write(
                "HTTP/1.1 407 Login\r\nProxy-Authenticate: Basic realm=\"test\"\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"
                    .getBytes(StandardCharsets.UTF_8));
      } catch (IOException closed) {
        received.add(closed.toString());
      }
    }
  }
}
