package io.kurve.diagnosis.why;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class InventoryTest {
  private static final String OBJECTS =
      """
      {"items": [
        {"kind": "Pod", "metadata": {"namespace": "shop", "name": "app"}, "spec": {"volumes": [{"persistentVolumeClaim": {"claimName": "a"}}]}},
        {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "a"}, "spec": {"volumeName": "pvc-a"}},
        {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "b"}, "spec": {"volumeName": "pvc-b"}},
        {"kind": "PersistentVolume", "metadata": {"name": "pvc-a"}},
        {"kind": "PersistentVolume", "metadata": {"name": "pvc-b"}}]}
      """;

  @ParameterizedTest
  @ValueSource(strings = {"pvc/a", "pod/app"})
  void theVolumesOfTheNamespacesOtherClaimsAreNotKept(String subject) throws IOException {
    Inventory inventory =
        Inventory.read(
            new ByteArrayInputStream(OBJECTS.getBytes(UTF_8)),
            "sys",
            "shop",
            subject,
            Instant.EPOCH);

    assertThat(inventory.all("PersistentVolume").map(Resource::name)).containsExactly("pvc-a");
  }
}
