package io.kurve.metaserver.server;

import io.kurve.backup.FileSystemPrefix;
import io.kurve.backup.RecoveryPoints;
import io.kurve.backup.Repository;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.DataKey;
import io.kurve.fsprotocol.BucketSlices;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A file system's part of its bucket. */
record BucketPrefix(
    ProcessPorts ports, ProcessPorts.BucketClient client, DrainableStore objects, String prefix)
    implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BucketPrefix.class);

  /** Short, because a hand-over waits for it. */
  private static final Duration DRAIN_DEADLINE = Duration.ofSeconds(2);

  static BucketPrefix of(Resources resources, SharedFileSystem fileSystem, Bucket bucket) {
    ProcessPorts.BucketClient client = resources.ports().connect(bucket);
    return new BucketPrefix(
        resources.ports(),
        client,
        new DrainableStore(client.objects()),
        BucketSlices.prefix(bucket, resources.cluster(), fileSystem.uuid()));
  }

  /**
   * @param volumeKey needed to make points of an encrypted file system
   */
  RecoveryPoints recoveryPoints(
      ClusterId cluster, SharedFileSystem fileSystem, Optional<DataKey> volumeKey) {
    return new RecoveryPoints(
        new Repository(
            client.retrying().apply(objects),
            fileSystem.bucket().orElseThrow().prefix(),
            ports.threads("recovery-points"),
            ports.clock(),
            ports.secrets()),
        new FileSystemPrefix(cluster, fileSystem.uuid()),
        volumeKey);
  }

  /** Tries each kind of call that a file system needs, and throws S3's answer if one fails. */
  void probe(Attempt attempt) {

    String key = prefix + "probe";
    ByteBuffer content = ByteBuffer.wrap(key.getBytes(StandardCharsets.UTF_8));
    // First, because some servers create a missing bucket for a PUT.
    var _ = attempt.await(objects.list(prefix, "", 1));
    attempt.await(objects.put(key, content));
    ByteBuffer read = attempt.await(objects.get(key, 0, content.remaining()));
    attempt.await(objects.delete(key));
    // The first claim of the prefix depends on telling a missing object from a forbidden one.
    var _ =
        attempt.await(
            objects
                .get(key, 0, 1)
                .exceptionallyCompose(failure ->
                    Stages.cause(failure) instanceof KurveException known
                            && known.code() == ErrorCode.NOT_FOUND
                        ? CompletableFuture.completedStage(content)
                        : CompletableFuture.failedStage(failure)));
    if (!read.equals(content)) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "the bucket returned other bytes for " + key + " than were stored",
          "check the S3 endpoint");
    }
  }

  /** Judges the cluster's folder, so that all file systems in the bucket give the same notices. */
  CompletionStage<List<Reason>> notices() {
    return client.warnings().apply(prefix.replaceFirst("[^/]+/$", ""));
  }

  @Override
  public void close() {
    if (!ports.ends(objects.drain(), DRAIN_DEADLINE)) {
      LOG.warn(
          "requests for the prefix {} did not end within {} s, so an unused object may remain",
          prefix,
          DRAIN_DEADLINE.toSeconds());
    }
    client.closer().run();
  }
}
