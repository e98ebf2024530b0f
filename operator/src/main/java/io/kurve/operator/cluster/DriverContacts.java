package io.kurve.operator.cluster;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kurve.core.metadata.ClaimHolds;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Pages;
import io.kurve.operator.reconcile.OperatorContext;
import io.kurve.operator.reconcile.Secrets;
import io.kurve.protocol.control.ClusterContact;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;

/**
 * The two Secrets from which the CSI driver learns of clusters. Every kubelet can read the first,
 * so an administrator's certificate goes into the second, which only the controller mounts (S7).
 */
final class DriverContacts {
  /** Has a {@link ClusterContact} for each cluster: the cluster key, or the role node. */
  static final String SECRET = "kurve-clusters";

  /** Has the file {@code .NAME.admin} for each cluster that dials TLS, and the held claims. */
  static final String ADMIN_SECRET = "kurve-clusters-admin";

  private static final Map<String, String> CONTROLLER =
      Map.of("app.kubernetes.io/name", "kurve", "app.kubernetes.io/component", "csi-controller");

  private DriverContacts() {}

  /**
   * The administrator's contact comes first and goes last, so a controller never has only a node's.
   */
  static void tell(
      OperatorContext context, String cluster, ClusterContact node, ClusterContact admin) {
    if (admin.tls().isPresent()) {
      write(context, ADMIN_SECRET, adminFile(cluster), Optional.of(admin.toText()));
    }
    write(context, SECRET, cluster, Optional.of(node.toText()));
    if (admin.tls().isEmpty()) {
      write(context, ADMIN_SECRET, adminFile(cluster), Optional.empty());
    }
  }

  static boolean knows(OperatorContext context, String cluster) {
    return Secrets.find(context, SECRET)
        .filter(secret -> secret.getData().containsKey(cluster))
        .isPresent();
  }

  static void forget(OperatorContext context, String cluster) {
    write(context, SECRET, cluster, Optional.empty());
    write(context, ADMIN_SECRET, adminFile(cluster), Optional.empty());
  }

  /**
   * A kubelet refreshes a pod's Secrets about once a minute, and at once when the pod changes. So a
   * change of the holds is also noted on the controller's pods.
   */
  static void holdClaims(OperatorContext context, ClaimHolds holds) {
    Optional<String> text = Optional.of(holds.toText()).filter(_ -> !holds.holds().isEmpty());
    if (Secrets.find(context, ADMIN_SECRET)
        .map(secret -> Secrets.texts(secret).get(ClaimHolds.FILE))
        .equals(text)) {
      return;
    }
    write(context, ADMIN_SECRET, ClaimHolds.FILE, text);
    String patch =
        "{\"metadata\":{\"annotations\":{\"kurve.io/held-claims\":\"%s\"}}}"
            .formatted(Owned.digest(text.orElse("")));
    KubernetesClient client = context.client();
    for (Pod pod :
        Pages.all(client.pods().inNamespace(context.namespace()).withLabels(CONTROLLER))) {
      client.resource(pod).patch(PatchContext.of(PatchType.JSON_MERGE), patch);
    }
  }

  /**
   * Each file has a manager of its own, so that none overwrites another.
   *
   * @param content empty removes the file
   */
  static void write(OperatorContext context, String secret, String file, Optional<String> content) {
    Optional<String> wanted =
        content.map(
            text -> Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8)));
    Secret contacts = Secrets.empty(context, secret);
    Optional<String> there =
        Optional.ofNullable(context.client().resource(contacts).get())
            .map(found -> found.getData().get(file));
    if (!there.equals(wanted)) {
      wanted.ifPresent(text -> contacts.setData(Map.of(file, text)));
      context
          .client()
          .resource(contacts)
          .fieldManager("kurve-cluster-" + file)
          .forceConflicts()
          .serverSideApply();
    }
  }

  private static String adminFile(String cluster) {
    return "." + cluster + ".admin";
  }
}
