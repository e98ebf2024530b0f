package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsMode;
import io.kurve.core.security.TlsStatus;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class TlsStatusTest extends RolesFixture {
  @Test
  void everyMdsAndTheServersThatReportAreListed() throws Exception {
    Identity leader = certified(CertificateRole.MDS, TlsMode.DIAL);
    Identity standby = certified(CertificateRole.MDS, TlsMode.ACCEPT);
    Identity chunkserver = certified(CertificateRole.CHUNKSERVER, TlsMode.ACCEPT);
    Identity node = certified(CertificateRole.NODE, TlsMode.OPTIONAL);
    HostAndPort first = serve(leader);
    HostAndPort second = serve(standby);
    var _ = get(client(chunkserver, first).chunkservers().heartbeat(Samples.REPORT));
    renew(node, "node-a", first);

    assertThat(status(first, second).servers())
        .containsExactlyInAnyOrder(
            new TlsStatus.Server("mds", first.toString(), leader.tlsState()),
            new TlsStatus.Server("mds", second.toString(), standby.tlsState()),
            new TlsStatus.Server("chunkserver", "host-a/disk-1", chunkserver.tlsState()),
            new TlsStatus.Server("volume-host", "node-a", node.tlsState()));
  }

  @Test
  void hostsCountAsPlainUntilTheyHaveCalledOverTls() throws Exception {
    HostAndPort mds = serve(certified(CertificateRole.MDS, TlsMode.OPTIONAL));
    fake.volumeList =
        List.of(
            attached("silent", Attachment.State.OPEN),
            attached("released", Attachment.State.OPEN),
            attached("encrypted", Attachment.State.OPEN),
            attached("dead", Attachment.State.LEASE_EXPIRED));
    renew(identity(Role.CLIENT), "released", mds);
    renew(identity(Role.CLIENT), "closed", mds);
    renew(identity(Role.VOLUME_HOST), "mounts-only", mds);
    renew(certified(CertificateRole.CLIENT, TlsMode.OPTIONAL), "encrypted", mds);

    assertThat(status(mds).plainClients()).containsExactly("mounts-only", "released", "silent");
  }

  @Test
  void withoutTlsNoClientIsListed() throws Exception {
    HostAndPort mds = mds();
    renew(identity(Role.VOLUME_HOST), "node-a", mds);

    TlsStatus status = status(mds);

    assertThat(status.servers()).isNotEmpty().allMatch(server -> server.state().isEmpty());
    assertThat(status.plainClients()).isEmpty();
  }

  private static VolumeUse attached(String host, Attachment.State state) {
    Attachment attachment =
        new Attachment(
            Samples.ATTACHMENT_ID, Samples.VOLUME_ID, "demo", host, Samples.MOMENT, state);
    return new VolumeUse(Samples.VOLUME, List.of(attachment), Optional.empty(), Optional.empty());
  }

  private HostAndPort serve(Identity self) {
    return opened(ControlServer.start(ANY_PORT, self, fake.mds())).address();
  }

  private void renew(Identity self, String host, HostAndPort mds) throws Exception {
    var _ = get(client(self, mds).metadata().renew(host, List.of(Samples.ATTACHMENT_ID)));
  }

  private TlsStatus status(HostAndPort... mds) throws Exception {
    return get(client(identity(Role.CLI), mds).tlsStatus());
  }
}
