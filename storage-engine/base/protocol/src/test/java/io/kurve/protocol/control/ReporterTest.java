package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.protocol.v1.MetaserverHeartbeatRequest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The names of processes in the lists of versions and of TLS states. */
final class ReporterTest {

  @ParameterizedTest
  @CsvSource({"192.0.2.1, 192.0.2.1:7450", "2001:db8::1, [2001:db8::1]:7450"})
  void aMetaserverIsNamedByTheUsualTextOfItsAddress(String host, String name) {
    MetaserverHeartbeatRequest.Builder heartbeat = MetaserverHeartbeatRequest.newBuilder();
    heartbeat.getMetaserverBuilder().getAddressBuilder().setHost(host).setPort(7450);

    assertThat(Reporter.of(heartbeat.build())).contains(new Reporter(Reporter.METASERVER, name));
  }
}
