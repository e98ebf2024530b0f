package io.kurve.operator.failover;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Statuses;
import java.util.HashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports each step once per outage, however often the step is repeated. */
final class FailoverEvents {

  private static final Logger LOG = LoggerFactory.getLogger(FailoverEvents.class);

  private final Statuses statuses;
  private Set<String> lastPass = Set.of();
  private Set<String> thisPass = new HashSet<>();

  FailoverEvents(Statuses statuses) {
    this.statuses = statuses;
  }

  void beginPass() {
    lastPass = thisPass;
    thisPass = new HashSet<>();
  }

  /**
   * @param outage the version of the kubelet's Lease
   */
  void tell(HasMetadata object, String outage, Reason reason, String message) {
    String key = Owned.digest(object.getMetadata().getUid() + outage + reason + message);
    if (!thisPass.add(key) || lastPass.contains(key)) {
      return;
    }
    try {
      statuses.tellOnce(object, reason, message, key);
    } catch (KubernetesClientException e) {
      // A namespace that is being deleted, or is over its quota, must not hold up a failover.
      LOG.warn("can't record the event {} of {}: {}", reason, Owned.name(object), e.getMessage());
    }
  }
}
