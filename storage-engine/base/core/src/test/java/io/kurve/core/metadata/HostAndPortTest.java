package io.kurve.core.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The text of an address. */
final class HostAndPortTest {

  @ParameterizedTest
  @CsvSource({
    "mds.test:7400,       mds.test,    mds.test:7400",
    "192.0.2.1:7400,      192.0.2.1,   192.0.2.1:7400",
    "[2001:db8::1]:7400,  2001:db8::1, [2001:db8::1]:7400",
    "2001:db8::1:7400,    2001:db8::1, [2001:db8::1]:7400",
    "[::]:7400,           ::,          [::]:7400"
  })
  void everySpellingGivesOneAddressThatFitsIntoAUrl(String given, String host, String text) {
    HostAndPort address = HostAndPort.parse(given);

    assertThat(address).isEqualTo(new HostAndPort(host, 7400)).hasToString(text);
    assertThat(HostAndPort.parse(text)).isEqualTo(address);
    assertThat(URI.create("http://" + address + "/metrics").getPort()).isEqualTo(7400);
  }
}
