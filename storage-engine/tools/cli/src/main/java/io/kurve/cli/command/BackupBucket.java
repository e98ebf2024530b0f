package io.kurve.cli.command;

import io.kurve.backup.Repository;
import io.kurve.core.failure.Stages;
import io.kurve.core.object.Bucket;
import io.kurve.core.object.ObjectStore;
import io.kurve.objectstore.RetryingObjectStore;
import io.kurve.objectstore.S3ObjectStore;
import io.kurve.playground.Playground;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The bucket of one command, with the process's threads, clock and randomness. */
final class BackupBucket implements AutoCloseable {
  static final String URL_HELP =
      "the bucket: http[s]://HOST[:PORT]/BUCKET[/PREFIX][?region=R&style=host]; the keys come from the AWS_* variables";

  /** Six retries from here on last about a minute. */
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);

  private final Bucket bucket;
  private final S3ObjectStore store;

  /**
   * @param playground its AWS_* variables are used if this process has no keys; it need not exist
   */
  BackupBucket(String url, Optional<Path> playground) throws IOException {
    Map<String, String> variables = new HashMap<>(System.getenv());
    if (playground.isPresent() && !variables.containsKey("AWS_ACCESS_KEY_ID")) {
      Playground.s3Variables(playground.get()).forEach(variables::putIfAbsent);
    }
    this.bucket = Bucket.parse(url);
    this.store = new S3ObjectStore(bucket, variables);
  }

  /** With the keys of the cluster's playground, if it is one. */
  static BackupBucket open(String url, ClusterOptions cluster) throws IOException {
    return new BackupBucket(url, Optional.ofNullable(cluster.file().toAbsolutePath().getParent()));
  }

  ObjectStore objects() {
    return new RetryingObjectStore(store, FIRST_PAUSE);
  }

  Repository repository() {
    return repository(FIRST_PAUSE);
  }

  /**
   * @param firstPause before the first retry of a request
   */
  Repository repository(Duration firstPause) {
    return new Repository(
        new RetryingObjectStore(store, firstPause),
        bucket.prefix(),
        Thread.ofVirtual().name("backup")::start,
        InstantSource.system(),
        new SecureRandom());
  }

  /** About the bucket's versioning and lifecycle rules. Call it after the command's writes. */
  List<String> warnings() {
    return Stages.await(store.warnings(bucket.prefix() + Repository.FOLDER)).stream()
        .map(warning -> warning.text() + " — " + warning.cure())
        .toList();
  }

  String urlOf(String key) {
    return bucket.endpoint() + "/" + bucket.name() + "/" + key;
  }

  @Override
  public void close() {
    store.close();
  }
}
