package io.kurve.protocol.control;

import static io.kurve.protocol.control.Samples.ATTACHMENT_ID;
import static io.kurve.protocol.control.Samples.VOLUME_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.Volume;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.NodeRequest;
import io.kurve.core.security.TlsMode;
import io.kurve.protocol.handshake.Role;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

final class NodeCallsTest extends RolesFixture {
  private final List<NodeRequest> seen = new CopyOnWriteArrayList<>();

  @Test
  void ruleS8TheMdsLearnsWhichVolumeANodeAsksFor() throws Exception {
    HostAndPort mds = serve();
    useAVolume(client(identity(Role.CLI), mds));
    useAVolume(client(certified(CertificateRole.ADMIN, TlsMode.OPTIONAL), mds));
    assertThat(seen).isEmpty();

    useAVolume(client(certified(CertificateRole.NODE, TlsMode.OPTIONAL), mds));

    assertThat(seen.getFirst()).isEqualTo(new NodeRequest.Open("demo", "node-a"));
    assertThat(seen.stream().skip(1))
        .containsExactlyElementsOf(Collections.nCopies(5, new NodeRequest.Use(ATTACHMENT_ID)));
  }

  private static void useAVolume(MdsClient mds) throws Exception {
    Volume.Formatted ext4 = new Volume.Formatted("ext4", "uuid");
    var _ = get(mds.metadata().open("demo", "node-a", "1", AccessMode.EXCLUSIVE));
    var _ = get(mds.metadata().segment(VOLUME_ID, ATTACHMENT_ID, 0, true));
    get(mds.provisioning().recordFileSystem(VOLUME_ID, ATTACHMENT_ID, ext4, true));
    get(mds.provisioning().reportFileSystem(VOLUME_ID, ATTACHMENT_ID, Optional.empty()));
    get(mds.metadata().close("node-a", ATTACHMENT_ID));
    get(mds.volumes().fence(ATTACHMENT_ID));
  }

  private HostAndPort serve() {
    MdsServices services =
        MdsMethods.guard(
            new MdsMethods.Guard() {
              @Override
              public <T> CompletionStage<T> serve(
                  String operation,
                  Precondition needs,
                  Function<MdsServices, CompletionStage<T>> call) {
                NodeCalls.current().ifPresent(seen::add);
                return call.apply(fake.mds());
              }
            });
    return opened(
            ControlServer.start(
                ANY_PORT, certified(CertificateRole.MDS, TlsMode.OPTIONAL), services))
        .address();
  }
}
