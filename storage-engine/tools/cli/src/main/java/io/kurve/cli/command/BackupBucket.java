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
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The bucket of one command. */
final class BackupBucket implements BackupStore {
  static final String URL_HELP =
      "the bucket: http[s]://HOST[:PORT]/BUCKET[/PREFIX][?region=R&style=host]; the keys come from the AWS_* variables";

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
    return new BackupBucket(url, playgroundOf(cluster));
  }

  static Optional<Path> playgroundOf(ClusterOptions cluster) {
    return Optional.ofNullable(cluster.file().toAbsolutePath().getParent());
  }

  ObjectStore objects() {
    return new RetryingObjectStore(store, FIRST_PAUSE);
  }

  @Override
  public Repository repository(Duration firstPause) {
    return BackupStore.repositoryIn(store, bucket.prefix(), firstPause);
  }

  /** About the bucket's versioning and lifecycle rules. */
  @Override
  public List<String> warnings() {
    return Stages.await(store.warnings(bucket.prefix() + Repository.FOLDER)).stream()
        .map(warning -> warning.text() + " — " + warning.cure())
        .toList();
  }

  @Override
  public String locationOf(String key) {
    return bucket.endpoint() + "/" + bucket.name() + "/" + key;
  }

  @Override
  public void close() {
    store.close();
  }
}
