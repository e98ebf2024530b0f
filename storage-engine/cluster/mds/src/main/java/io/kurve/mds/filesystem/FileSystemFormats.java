package io.kurve.mds.filesystem;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.MetaserverRegistry.Heartbeat;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Chooses the format of new file systems, and raises that of old ones (rule F21). */
record FileSystemFormats(LeaderContext context, FileSystemTable table, FileSystemViews views) {

  /** During a rolling upgrade, every metaserver must be able to take the new file system over. */
  int ofNewFileSystem() {
    int format = newestAllowed();
    while (format > SharedFileSystem.FIRST_FORMAT && outdatedMetaserver(format).isPresent()) {
      format--;
    }
    return format;
  }

  /**
   * The format of a restored or imported file system. Only its metaserver sees the format of the
   * records.
   *
   * @throws KurveException UNSUPPORTED
   */
  int ofAdoption() {
    requireClusterFormat();
    return Math.max(ofNewFileSystem(), SharedFileSystem.FORMAT_WITH_SNAPSHOTS);
  }

  /** An earlier metaserver could not take an encrypted file system over. */
  void requireEncryptionSupport(String encrypted) {
    requireMetaservers(
        SharedFileSystem.FORMAT_WITH_SNAPSHOTS, "file system " + encrypted + " can't be encrypted");
  }

  void requireEarlyReplySupport(String name) {
    ClusterFormat.requireEarlyReplySupport(context.table(ClusterTable.class).format(), name);
    requireMetaservers(
        SharedFileSystem.FORMAT_WITH_LEASES, "file system " + name + " can't have early replies");
  }

  private void requireMetaservers(int format, String refusal) {
    Optional<String> outdated = outdatedMetaserver(format);
    if (outdated.isPresent()) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "%s: metaserver %s is too old".formatted(refusal, outdated.get()),
          "upgrade all metaservers first");
    }
  }

  /** Ends when the metaserver has upgraded the metadata volume. */
  CompletionStage<SharedFileSystem> upgrade(long id, int maxFormat) {
    return Polling.decide(context, () -> decideUpgrade(table.currentNamed(id), maxFormat))
        .thenCompose(
            _ -> Polling.decide(context, () -> Decision.reply(upgraded(table.currentNamed(id)))));
  }

  private Decision<Boolean> decideUpgrade(FileSystemRecord record, int maxFormat) {
    requireClusterFormat();
    int format = Math.min(maxFormat, newestAllowed());
    if (record.format() >= format) {
      return Decision.reply(true);
    }
    Heartbeat holder = views.assignments().heard(record).orElseThrow(() -> waiting(record)).last();
    Optional<String> outdated =
        holder.newestFormat() < format
            ? Optional.of(holder.metaserver().name())
            : outdatedMetaserver(format);
    if (outdated.isPresent()) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "file system %s can't be upgraded: metaserver %s can't read format %d"
              .formatted(record.name(), outdated.get(), format),
          "upgrade all metaservers first");
    }
    return new Decision<>(List.of(new Change.Put(record.withFormat(format))), () -> true);
  }

  private SharedFileSystem upgraded(FileSystemRecord record) {
    if (views
        .assignments()
        .report(record)
        .filter(one -> one.serving() && one.format() >= record.format())
        .isEmpty()) {
      throw waiting(record);
    }
    return views.describe(record);
  }

  private static KurveException waiting(FileSystemRecord record) {
    return new KurveException(
        ErrorCode.UNAVAILABLE,
        "the MDS is waiting for a metaserver to upgrade file system " + record.name(),
        Creations.CHECK_METASERVERS);
  }

  private Optional<String> outdatedMetaserver(int format) {
    Metaservers metaservers = views.assignments().metaservers();
    return metaservers.available().stream()
        .filter(name -> !metaservers.supports(name, format))
        .findFirst();
  }

  /** A release that can run in the cluster's format must be able to serve every file system. */
  private int newestAllowed() {
    int cluster = context.table(ClusterTable.class).format();
    if (cluster >= ClusterFormat.WITH_FILE_SYSTEM_LEASES) {
      return SharedFileSystem.NEWEST_FORMAT;
    }
    return cluster >= ClusterFormat.WITH_FILE_SYSTEM_SNAPSHOTS
        ? SharedFileSystem.FORMAT_WITH_SNAPSHOTS
        : SharedFileSystem.FIRST_FORMAT;
  }

  private void requireClusterFormat() {
    if (newestAllowed() == SharedFileSystem.FIRST_FORMAT) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "file systems of format 2 need cluster format 3, and this cluster has format "
              + context.table(ClusterTable.class).format(),
          "run `kurve cluster upgrade`; on Kubernetes, set `spec.formatVersion` to 3");
    }
  }
}
