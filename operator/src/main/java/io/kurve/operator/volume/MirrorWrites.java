package io.kurve.operator.volume;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.kubernetes.Owned;
import java.net.HttpURLConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The writes of one round over the mirrors. A write that Kubernetes refuses, or that comes from an
 * outdated cache, skips only its own mirror.
 */
final class MirrorWrites {
  private static final Logger LOG = LoggerFactory.getLogger(MirrorWrites.class);
  private static final int UNPROCESSABLE = 422;

  private final KubernetesClient client;
  private int refusals;
  private String lastRefusal = "";

  MirrorWrites(KubernetesClient client) {
    this.client = client;
  }

  /** Throws only a failure that is not about this one object. */
  void attempt(String name, Runnable work) {
    try {
      work.run();
    } catch (KubernetesClientException e) {
      switch (e.getCode()) {
        case HttpURLConnection.HTTP_CONFLICT, HttpURLConnection.HTTP_NOT_FOUND ->
            LOG.debug("KurveVolume {} has just changed, and is left for the next round", name);
        case HttpURLConnection.HTTP_BAD_REQUEST,
            HttpURLConnection.HTTP_FORBIDDEN,
            UNPROCESSABLE -> {
          refusals++;
          lastRefusal = String.valueOf(e.getMessage());
        }
        default -> throw e;
      }
    }
  }

  /** Spares a mirror that a user has just taken over. */
  void delete(KurveVolume mirror) {
    String version = mirror.getMetadata().getResourceVersion();
    attempt(
        Owned.name(mirror), () -> client.resource(mirror).lockResourceVersion(version).delete());
  }

  /** One line for the whole round, because a policy may refuse every mirror. */
  void logRefusals() {
    if (refusals > 0) {
      LOG.warn(
          "Kubernetes has refused {} of the writes to KurveVolumes — check its admission policies and the operator's permissions: {}",
          refusals,
          lastRefusal);
    }
  }
}
