package io.kurve.operator.kubernetes;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs come from the pod's node, and an unresponsive node must not hold up a reconciliation. */
public final class KubeletLogs implements PodLogs {
  private static final Logger LOG = LoggerFactory.getLogger(KubeletLogs.class);
  private static final long MAX_WAIT_SECONDS = 2;

  private final KubernetesClient client;

  /** A pod is not asked again until its last request has ended. */
  private final Set<String> asked = ConcurrentHashMap.newKeySet();

  public KubeletLogs(KubernetesClient client) {
    this.client = client;
  }

  @Override
  public String tail(Pod pod, String container, int lines) {
    if (!asked.add(pod.getMetadata().getUid())) {
      return "";
    }
    return CompletableFuture.supplyAsync(
            () -> read(pod, container, lines), Thread.ofVirtual().name("pod-log")::start)
        .exceptionally(failure -> {
          LOG.debug("the log of pod {} cannot be read", Owned.name(pod), failure);
          return "";
        })
        .completeOnTimeout("", MAX_WAIT_SECONDS, TimeUnit.SECONDS)
        .join();
  }

  private String read(Pod pod, String container, int lines) {
    try {
      String log =
          client
              .pods()
              .inNamespace(pod.getMetadata().getNamespace())
              .withName(Owned.name(pod))
              .inContainer(container)
              .tailingLines(lines)
              .withReadyWaitTimeout(0)
              .getLog();
      return log == null ? "" : log;
    } finally {
      asked.remove(pod.getMetadata().getUid());
    }
  }
}
