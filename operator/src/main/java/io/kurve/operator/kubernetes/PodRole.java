package io.kurve.operator.kubernetes;

import io.kurve.operator.api.ClusterSpec;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The kinds of a cluster's pods. */
public enum PodRole {
  ETCD("etcd", ClusterSpec.Roles::etcd),
  MDS("mds", ClusterSpec.Roles::mds),
  CHUNKSERVER("chunkserver", ClusterSpec.Roles::chunkserver),
  METASERVER("metaserver", ClusterSpec.Roles::metaserver),
  DISK_AGENT("disk-agent", ClusterSpec.Roles::diskAgent),
  /** Prepares a claim for a chunkserver, so it runs where that one will. */
  CLAIM_AGENT("claim-agent", ClusterSpec.Roles::chunkserver),
  VOLUME_HOST("volume-host", ClusterSpec.Roles::volumeHost),
  /** Empties the cache of a volume host, so it runs where that one did. */
  CACHE_CLEANER("cache-cleaner", ClusterSpec.Roles::volumeHost),
  KEEPER("keeper", ClusterSpec.Roles::keeper),
  /** The Jobs of schedules and restores. */
  BACKUP("backup", ClusterSpec.Roles::backup);

  private final String label;
  private final Function<ClusterSpec.Roles, ClusterSpec.@Nullable RoleSpec> changes;

  PodRole(String label, Function<ClusterSpec.Roles, ClusterSpec.@Nullable RoleSpec> changes) {
    this.label = label;
    this.changes = changes;
  }

  /** In labels, in names, and of its template. */
  public String label() {
    return label;
  }

  /** Whether Kurve's process in such a pod dials the Services of the MDS or of etcd. */
  boolean dialsByName() {
    return switch (this) {
      case MDS, CHUNKSERVER, METASERVER, VOLUME_HOST, BACKUP -> true;
      case ETCD, DISK_AGENT, CLAIM_AGENT, CACHE_CLEANER, KEEPER -> false;
    };
  }

  Optional<ClusterSpec.RoleSpec> changes(ClusterSpec spec) {
    ClusterSpec.Roles roles = spec.roles();
    return roles == null ? Optional.empty() : Optional.ofNullable(changes.apply(roles));
  }
}
