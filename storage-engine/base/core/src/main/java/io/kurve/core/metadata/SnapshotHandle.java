package io.kurve.core.metadata;

import io.kurve.core.id.ClusterId;
import io.kurve.core.id.SnapshotId;
import java.util.Optional;

/**
 * Names a snapshot or a group snapshot permanently, among those of all clusters: {@code
 * CLUSTER-UUID:snapshot:NUMBER} or {@code CLUSTER-UUID:group:NUMBER}. Kubernetes stores these
 * handles, so their form never changes.
 */
public record SnapshotHandle(Kind kind, ClusterId cluster, SnapshotId id) {

  public enum Kind {
    SNAPSHOT(":snapshot:"),
    GROUP(":group:");

    private final String mark;

    Kind(String mark) {
      this.mark = mark;
    }

    public SnapshotHandle of(ClusterId cluster, SnapshotId id) {
      return new SnapshotHandle(this, cluster, id);
    }

    /** Empty if the text is not a handle of this kind. */
    public Optional<SnapshotHandle> parse(String text) {
      return Optional.of(text)
          .filter(marked -> marked.contains(mark))
          .flatMap(marked -> VolumeHandle.parse(marked.replace(mark, ":")))
          .map(parts -> of(parts.cluster(), new SnapshotId(parts.volume().value())));
    }
  }

  @Override
  public String toString() {
    return cluster + kind.mark + id.value();
  }
}
