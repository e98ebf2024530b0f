package io.kurve.operator.backup;

import io.fabric8.kubernetes.client.KubernetesClientException;
import java.net.HttpURLConnection;

/** Tells a request that Kubernetes has refused from one that has failed for a passing reason. */
final class Refusals {
  private static final int UNPROCESSABLE = 422;

  private Refusals() {}

  /**
   * @throws KubernetesClientException the given one, unless it is a refusal
   */
  static String textOf(KubernetesClientException failure) {
    if (failure.getCode() != HttpURLConnection.HTTP_FORBIDDEN
        && failure.getCode() != UNPROCESSABLE) {
      throw failure;
    }
    return failure.getStatus().getMessage();
  }
}
