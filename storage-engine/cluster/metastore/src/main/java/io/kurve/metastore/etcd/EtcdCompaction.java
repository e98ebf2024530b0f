package io.kurve.metastore.etcd;

import io.grpc.Status;
import io.kurve.core.metastore.MetaStore.Warning;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts revisions older than the history, so that etcd's database stays small. Current etcd lets
 * only administrators compact. A refusal is a warning unless etcd compacts by itself (ADR 069).
 */
final class EtcdCompaction {
  private static final Logger LOG = LoggerFactory.getLogger(EtcdCompaction.class);

  /** These say nothing about whether etcd would compact. */
  private static final Set<Status.Code> NO_ANSWER =
      Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.CANCELLED);

  private final EtcdMembers members;
  private final EtcdKeys keys;
  private final int historyRevisions;
  private final AtomicLong requested = new AtomicLong();
  private volatile Optional<Warning> warning = Optional.empty();

  EtcdCompaction(EtcdMembers members, EtcdKeys keys, int historyRevisions) {
    this.members = members;
    this.keys = keys;
    this.historyRevisions = historyRevisions;
  }

  /** The revision up to which this client has last asked etcd to compact. */
  long requested() {
    return requested.get();
  }

  Optional<Warning> warning() {
    return warning;
  }

  void written(long revision) {
    long before = requested.get();
    long target = revision - historyRevisions;
    if (target - before >= historyRevisions && requested.compareAndSet(before, target)) {
      compact(target);
    }
  }

  /** So that the warning ends soon after its remedy, and not a whole history later. */
  void repeatIfRefused() {
    if (warning.isPresent()) {
      compact(requested.get());
    }
  }

  private void compact(long target) {
    var _ =
        members
            .call(client -> client.getKVClient().compact(target))
            .whenComplete((_, thrown) -> {
              if (thrown == null || EtcdMetaStore.isCompacted(thrown)) {
                warning = Optional.empty();
              } else if (NO_ANSWER.contains(Status.fromThrowable(thrown).getCode())) {
                LOG.info(
                    "etcd was not compacted to revision {}; the next compaction catches up: {}",
                    target,
                    EtcdMetaStore.why(thrown));
              } else {
                refused(target, EtcdMetaStore.why(thrown));
              }
            });
  }

  /** Reads a whole history before the target, because etcd's own compaction runs late. */
  private void refused(long target, String why) {
    EtcdKeys.Range old = keys.page("", "", 1, Math.max(1, target - historyRevisions));
    var _ =
        members
            .call(old::read)
            .whenComplete((_, thrown) -> {
              if (thrown != null && EtcdMetaStore.isCompacted(thrown)) {
                warning = Optional.empty();
              } else {
                warn(why);
              }
            });
  }

  private void warn(String why) {
    String text = "etcd refuses to compact its history, and grows until it is full: " + why;
    if (warning.isEmpty()) {
      LOG.warn("{}", text);
    }
    warning =
        Optional.of(
            new Warning(
                Warning.Kind.NOT_COMPACTED,
                text,
                "start etcd with --auto-compaction-mode=revision --auto-compaction-retention=%d, or give Kurve's etcd user the role root"
                    .formatted(historyRevisions)));
  }
}
