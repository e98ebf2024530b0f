package io.kurve.operator.cluster;

import io.fabric8.kubernetes.client.KubernetesClientBuilder;

/** Clients for the API server that {@code e2e/run api} starts. */
public final class TestApiServer {
  private TestApiServer() {}

  /**
   * Without this check, a client would fall back to the user's own cluster or a default address.
   */
  public static KubernetesClientBuilder client() {
    if (System.getenv("KURVE_TEST_API_SERVER") == null || System.getenv("KUBECONFIG") == null) {
      throw new IllegalStateException("this test needs its own API server: run `./e2e/run api`");
    }
    return new KubernetesClientBuilder();
  }
}
