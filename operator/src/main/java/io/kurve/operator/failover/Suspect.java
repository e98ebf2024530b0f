package io.kurve.operator.failover;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeBuilder;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.operator.api.FailoverSpec;
import io.kurve.operator.kubernetes.Owned;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** A machine whose kubelet is silent, with or without its Node object. */
sealed interface Suspect {

  /** A shorter silence is below every cluster's timeout. */
  Duration SILENCE = Duration.ofSeconds(FailoverSpec.SHORTEST_TIMEOUT_SECONDS);

  String name();

  /** The object that gets the events. */
  Node node();

  /** The volumes that the machine may have, whether or not their pods still exist. */
  Set<StorageHandle> volumes();

  Optional<Instant> taintedAt();

  /** What the user can do about pods that failover does not move. */
  String remedy();

  record Registered(Node node) implements Suspect {
    @Override
    public String name() {
      return Owned.name(node);
    }

    @Override
    public Set<StorageHandle> volumes() {
      return NodeMarks.volumesInUse(node).stream()
          .flatMap(text -> StorageHandle.parse(text).stream())
          .collect(Collectors.toUnmodifiableSet());
    }

    @Override
    public Optional<Instant> taintedAt() {
      return NodeMarks.taintedAt(node);
    }

    @Override
    public String remedy() {
      return "if the node is dead, taint it out-of-service";
    }
  }

  record Deleted(String name, Set<StorageHandle> volumes) implements Suspect {
    /** The name serves as the UID, as in a kubelet's own events. */
    @Override
    public Node node() {
      return new NodeBuilder().withNewMetadata().withName(name).withUid(name).endMetadata().build();
    }

    @Override
    public Optional<Instant> taintedAt() {
      return Optional.empty();
    }

    @Override
    public String remedy() {
      return "wait for Kubernetes, which removes a deleted Node's pods after a minute, and detaches its volumes at most six minutes later";
    }
  }
}
