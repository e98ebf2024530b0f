package io.kurve.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.core.metadata.ClaimHolds;
import io.kurve.operator.api.KurveRestore;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class UserStepsTest {
  private static final ClaimName DATA = new ClaimName("shop", "data");

  private final KubernetesSerialization json = new KubernetesSerialization();

  /** A restore that has skipped two claims. */
  private KurveRestore restore(String uid, String spec) {
    return json.unmarshal(
        """
        metadata: {name: site, namespace: kurve-system, uid: %s}
        spec: {cluster: kurve, %s}
        status: {claims: [{namespace: shop, name: data, phase: Skipped}, {namespace: shop, name: wal, phase: Skipped}]}
        """
            .formatted(uid, spec),
        KurveRestore.class);
  }

  private List<String> held(KurveRestore restore, String... claims) {
    ClaimHolds holds = HeldClaims.of(List.of(restore), json);
    return Stream.of(claims)
        .filter(claim -> {
          String[] name = claim.split("/", 2);
          return holds.find("kurve", name[0], name[1], "pvc-1").isPresent();
        })
        .toList();
  }

  @Test
  void givingUpAppliesToOneClaimOfOneRestore() {
    KurveRestore first = restore("first", "source: {namespaces: [shop]}");
    KurveRestore copy = restore("second", "source: {namespaces: [shop]}");
    String key = new UserSteps(first).skip(DATA).replaceFirst(".* (\\S+)=.*", "$1");
    first.getMetadata().setAnnotations(Map.of(key, "shop/data"));
    copy.getMetadata().setAnnotations(Map.of(key, "shop/data"));

    assertThat(held(first, "shop/data", "shop/wal")).containsExactly("shop/wal");
    assertThat(held(copy, "shop/data", "shop/wal")).containsExactly("shop/data", "shop/wal");
  }

  @Test
  void aRestoreHoldsItsNamespacesUntilItsSearchHasEnded() {
    KurveRestore restore = restore("a", "source: {namespaces: [shop]}");
    restore.setStatus(null);
    assertThat(held(restore, "shop/new", "blog/new")).containsExactly("shop/new");

    restore.setStatus(json.unmarshal("phase: Failed", KurveRestore.Status.class));
    assertThat(held(restore, "shop/new")).as("after a failure under 0.6.0").isEmpty();
  }

  @Test
  void aStandbyHoldsTheNamespacesThatItWouldFill() {
    String[] claims = {"shop/new", "team-a/new", "monitoring/new", "drill/new"};

    assertThat(held(restore("a", "standby: {}, source: {namespaces: ['*', team-*]}"), claims))
        .containsExactly("shop/new", "team-a/new");
    assertThat(
            held(
                restore(
                    "b", "standby: {}, source: {namespaces: [shop]}, target: {namespace: drill}"),
                claims))
        .containsExactly("drill/new");
  }
}
