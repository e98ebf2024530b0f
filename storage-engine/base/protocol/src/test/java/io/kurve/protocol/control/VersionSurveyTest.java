package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.Release;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.ServerVersion;
import io.kurve.protocol.handshake.Role;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@code MixedVersionsIT} covers the servers of older releases. */
class VersionSurveyTest extends ControlFixture {
  @Test
  void everyMdsAndTheServersThatReportToOneAreListedOnce() throws Exception {
    HostAndPort first = mds();
    HostAndPort second = mds();
    var _ = get(client(identity(Role.CHUNKSERVER), first).chunkservers().heartbeat(Samples.REPORT));
    renew(Role.VOLUME_HOST, "node-a", first);
    renew(Role.VOLUME_HOST, "node-a", second);
    renew(Role.CLIENT, "application", first);

    assertThat(survey(first, second))
        .containsExactlyInAnyOrder(
            current("mds", first.toString()),
            current("mds", second.toString()),
            current("chunkserver", "host-a/disk-1"),
            current("volume-host", "node-a"));
  }

  @Test
  void serversThatAreDownAreNotTakenForOldOnes() throws Exception {
    HostAndPort running = mds();
    HostAndPort stopped;
    try (ControlServer server = ControlServer.start(ANY_PORT, identity(Role.MDS), fake.mds())) {
      stopped = server.address();
    }
    renew(Role.CLIENT, "application", running);

    assertThat(survey(stopped, running)).containsExactly(current("mds", running.toString()));
  }

  @Test
  void anMdsReportsThatItsImageHasBatches() throws Exception {
    assertThat(get(client(identity(Role.CLI), mds()).supportsBatches())).isTrue();
  }

  private void renew(Role role, String host, HostAndPort mds) throws Exception {
    var _ = get(client(identity(role), mds).metadata().renew(host, List.of(Samples.ATTACHMENT_ID)));
  }

  private List<ServerVersion> survey(HostAndPort... mds) throws Exception {
    return get(new VersionSurvey(identity(Role.CLI)).collect(List.of(mds), List.of(Samples.DISK)));
  }

  private static ServerVersion current(String role, String name) {
    return new ServerVersion(role, name, Release.VERSION);
  }
}
