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
import io.kurve.objectstore.RetryingObjectStore;
import io.kurve.objectstore.S3ObjectStore;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A file system's part of its bucket. */
record BucketPrefix(S3ObjectStore objects, String prefix) implements AutoCloseable {
  /** Six retries from here on last about 13 s. */
  private static final Duration FIRST_PAUSE = Duration.ofMillis(200);

  static BucketPrefix of(ClusterId cluster, SharedFileSystem fileSystem, Bucket bucket) {
    return new BucketPrefix(
        new S3ObjectStore(bucket), BucketSlices.prefix(bucket, cluster, fileSystem.uuid()));
  }

  /**
   * @param volumeKey needed to make points of an encrypted file system
   */
  RecoveryPoints recoveryPoints(
      ClusterId cluster, SharedFileSystem fileSystem, Optional<DataKey> volumeKey) {
    return new RecoveryPoints(
        new Repository(
            new RetryingObjectStore(objects, FIRST_PAUSE),
            fileSystem.bucket().orElseThrow().prefix(),
            Thread.ofVirtual().name("recovery-points")::start,
            InstantSource.system(),
            new SecureRandom()),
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
    return objects.warnings(prefix.replaceFirst("[^/]+/$", ""));
  }

  @Override
  public void close() {
    objects.close();
  }
}
