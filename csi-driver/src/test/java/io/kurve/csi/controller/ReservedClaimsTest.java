package io.kurve.csi.controller;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.SavedClaim;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class ReservedClaimsTest {
  private static void provision(String claim, CompletionStage<List<SavedClaim>> answer) {
    Provisioning mds =
        (Provisioning)
            Proxy.newProxyInstance(
                Provisioning.class.getClassLoader(),
                new Class<?>[] {Provisioning.class},
                (_, _, _) -> answer);
    ReservedClaims.refuse(
        mds,
        Map.of("csi.storage.k8s.io/pvc/namespace", "shop", "csi.storage.k8s.io/pvc/name", claim));
  }

  private static CompletionStage<List<SavedClaim>> saved(boolean reserved) {
    return CompletableFuture.completedStage(
        List.of(new SavedClaim(SavedClaim.Kind.VOLUME, "shop", "data-1", "stamp", reserved, "{}")));
  }

  private static CompletionStage<List<SavedClaim>> failed(ErrorCode code) {
    return CompletableFuture.failedStage(new KurveException(code, "no answer", "wait"));
  }

  @Test
  void aNameThatIsOrMayBeReservedGetsNoVolume() {
    assertThatThrownBy(() -> provision("data-1", saved(true))).hasMessageContaining("shop/data-1");
    assertThatThrownBy(() -> provision("data-1", failed(ErrorCode.UNAVAILABLE)))
        .isInstanceOf(KurveException.class);
  }

  @Test
  void otherNamesAndAnOlderMdsAreNoObstacle() {
    assertThatCode(
            () -> {
              provision("data", saved(true));
              provision("data-1", saved(false));
              provision("data-1", failed(ErrorCode.UNSUPPORTED));
            })
        .doesNotThrowAnyException();
  }
}
