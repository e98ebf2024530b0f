package io.kurve.operator.kubernetes;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.kurve.core.security.CertificateRole;
import io.kurve.operator.api.TlsStep;
import java.util.Map;
import java.util.Optional;

/** Which certificate the pods of each role mount, and whether they mount the cluster key (S7). */
public final class TlsMounts {
  /** The image's launcher knows this path too. */
  private static final String FOLDER = "/etc/kurve-tls";

  private static final String TLS_VOLUME = "tls";
  private static final String KEY_VOLUME = "secret";

  private TlsMounts() {}

  public static String secretName(String cluster, CertificateRole role) {
    return cluster + "-tls-" + role.word();
  }

  /** Whether the pod has the credentials of the step. One without connections always has. */
  public static boolean matches(PodSpec pod, PodRole role, TlsStep step) {
    return certificateOf(role).isEmpty()
        || (hasCertificate(pod) == (step != TlsStep.Disabled)
            && hasVolume(pod, KEY_VOLUME) == needsKey(role, step));
  }

  public static boolean hasCertificate(PodSpec pod) {
    return hasVolume(pod, TLS_VOLUME);
  }

  public static boolean hasVolume(PodSpec pod, String name) {
    return pod.getVolumes().stream().anyMatch(volume -> volume.getName().equals(name));
  }

  static void addTo(
      ObjectNode pod, PodRole role, TlsStep step, String cluster, Templates templates) {
    if (step == TlsStep.Disabled) {
      return;
    }
    if (!needsKey(role, step)) {
      removeKey(pod);
    }
    Optional<CertificateRole> certificate = certificateOf(role);
    if (certificate.isEmpty()) {
      return;
    }
    Templates.merge(
        pod,
        templates.fill(
            "tls", Map.of("folder", FOLDER, "secret", secretName(cluster, certificate.get()))));
    // An option and not a variable: an image without TLS refuses it, so a roll to such an image
    // stops at its first pod. The command line finds the folder through the launcher.
    if (role != PodRole.BACKUP) {
      arguments(pod).add("--tls-dir").add(FOLDER);
    }
    if (role == PodRole.MDS || role == PodRole.METASERVER) {
      arguments(pod).add("--published-only");
    }
  }

  private static Optional<CertificateRole> certificateOf(PodRole role) {
    return switch (role) {
      case MDS -> Optional.of(CertificateRole.MDS);
      case CHUNKSERVER -> Optional.of(CertificateRole.CHUNKSERVER);
      case METASERVER -> Optional.of(CertificateRole.METASERVER);
      case DISK_AGENT, CLAIM_AGENT -> Optional.of(CertificateRole.DISK_AGENT);
      case VOLUME_HOST -> Optional.of(CertificateRole.NODE);
      case BACKUP -> Optional.of(CertificateRole.CLIENT);
      case ETCD, KEEPER, CACHE_CLEANER -> Optional.empty();
    };
  }

  /** Servers keep the key under Required, so that a change to Optional restarts none of them. */
  private static boolean needsKey(PodRole role, TlsStep step) {
    return switch (role) {
      case ETCD, MDS, CHUNKSERVER, METASERVER -> true;
      case DISK_AGENT, CLAIM_AGENT, VOLUME_HOST, BACKUP, KEEPER, CACHE_CLEANER ->
          !step.isAtLeast(TlsStep.Optional);
    };
  }

  private static void removeKey(ObjectNode pod) {
    for (String list : new String[] {"/spec/volumes", "/spec/containers/0/volumeMounts"}) {
      pod.withArray(list).removeIf(entry -> entry.path("name").asText().equals(KEY_VOLUME));
    }
    if (pod.at("/spec/containers/0/args") instanceof ArrayNode arguments) {
      for (int i = 0; i < arguments.size() - 1; i++) {
        if (arguments.get(i).asText().equals("--key-file")) {
          arguments.remove(i + 1);
          arguments.remove(i);
          return;
        }
      }
    }
  }

  private static ArrayNode arguments(ObjectNode pod) {
    return pod.withArray("/spec/containers/0/args");
  }
}
