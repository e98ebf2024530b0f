package io.kurve.operator.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.protocol.control.ClusterContact;
import io.kurve.protocol.handshake.ClusterKey;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RemoteEnginesTest {
  @Test
  void aSlowConnectionOutlivesItsPassUntilTheCredentialsChange() throws IOException {
    RemoteEngines engines = new RemoteEngines();
    try (ServerSocket mds = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      mds.setSoTimeout(60_000);
      Engine pass = engines.apply(withNewKey(mds));
      var _ = pass.inspection().status();
      try (Socket connection = mds.accept()) {
        pass.close();
        assertThat(endsWithin(connection, 300)).isFalse();

        engines.apply(withNewKey(mds)).close();
        assertThat(endsWithin(connection, 10_000)).isTrue();
      }
    }
  }

  private static ClusterContact withNewKey(ServerSocket mds) {
    return new ClusterContact(
        new ClusterId(new UUID(1, 2)),
        ClusterKey.draw(),
        List.of(new HostAndPort("127.0.0.1", mds.getLocalPort())));
  }

  private static boolean endsWithin(Socket connection, int millis) throws IOException {
    connection.setSoTimeout(millis);
    try {
      connection.getInputStream().transferTo(OutputStream.nullOutputStream());
      return true;
    } catch (SocketTimeoutException stillOpen) {
      return false;
    }
  }
}
