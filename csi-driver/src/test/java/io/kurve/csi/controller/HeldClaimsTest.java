package io.kurve.csi.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status.Code;
import io.kurve.core.metadata.ClaimHolds;
import io.kurve.csi.call.Answer;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.ClusterFolder;
import io.kurve.csi.call.Clusters;
import io.kurve.csi.call.FakeFileSystems;
import io.kurve.csi.v1.CreateVolumeRequest;
import io.kurve.csi.v1.CreateVolumeResponse;
import io.kurve.csi.v1.VolumeCapability;
import io.kurve.csi.v1.VolumeCapability.AccessMode.Mode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class HeldClaimsTest {
  private static final String HOLDS =
      """
      hold kurve kurve-system site team-* *
      hold kurve kurve-system undo shop data-1
      hold other kurve-system drill blog *
      a line of a later release
      release pvc-7
      """;

  @TempDir Path folder;

  private final FakeFileSystems cluster = new FakeFileSystems();

  private Answer<CreateVolumeResponse> create(String type, String namespace, String claim)
      throws IOException {
    Files.writeString(folder.resolve(ClaimHolds.FILE), HOLDS);
    Clusters clusters =
        new Clusters() {
          @Override
          public List<Cluster> all() throws IOException {
            return cluster.clusters().all();
          }

          @Override
          public ClaimHolds holds() throws IOException {
            return new ClusterFolder(folder, folder).holds();
          }
        };
    CreateVolumeRequest.Builder request =
        CreateVolumeRequest.newBuilder()
            .setName("pvc-1")
            .putParameters("csi.storage.k8s.io/pvc/namespace", namespace)
            .putParameters("csi.storage.k8s.io/pvc/name", claim);
    VolumeCapability.Builder capability = request.addCapabilitiesBuilder();
    capability.getFileSystemBuilder().setType(type);
    capability.getSharingBuilder().setMode(Mode.SINGLE_NODE_WRITER);
    return Answer.of(new ControllerDispatch(clusters, 10)::createVolume, request.build());
  }

  @ParameterizedTest
  @ValueSource(strings = {"ext4", "kurvefs"})
  void r4AHeldClaimIsRefusedWithItsReasonAndItsOverride(String type) throws IOException {
    create(type, "shop", "data-1")
        .is(Code.FAILED_PRECONDITION, "KurveRestore undo may have its data");
    create(type, "team-a", "new")
        .is(
            Code.FAILED_PRECONDITION,
            "`kubectl --namespace kurve-system annotate kurverestore/site skip.kurve.io/pvc-1=team-a/new`");
  }

  @Test
  void otherClaimsOtherClustersAndAReleasedVolumeAreNotHeld() throws IOException {
    ClaimHolds holds = ClaimHolds.parse(HOLDS);

    assertThat(holds.find("kurve", "shop", "data-10", "pvc-1")).isEmpty();
    assertThat(holds.find("kurve", "blog", "data-1", "pvc-1")).isEmpty();
    assertThat(holds.find("kurve", "shop", "data-1", "pvc-7")).isEmpty();
    assertThat(ClaimHolds.parse(holds.toText())).isEqualTo(holds);
    assertThat(new ClusterFolder(folder, folder).holds()).isEqualTo(ClaimHolds.NONE);
  }
}
