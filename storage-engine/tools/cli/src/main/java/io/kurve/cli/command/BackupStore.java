package io.kurve.cli.command;

import io.kurve.backup.Repository;
import io.kurve.core.object.InspectableStore;
import io.kurve.objectstore.RetryingObjectStore;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;

/** Where one command finds backups, with the process's threads, clock and randomness. */
sealed interface BackupStore extends AutoCloseable permits BackupBucket, BackupFolder {
  /** Six retries from here on last about a minute. */
  Duration FIRST_PAUSE = Duration.ofSeconds(1);

  static Repository repositoryIn(InspectableStore store, String prefix, Duration firstPause) {
    return new Repository(
        new RetryingObjectStore(store, firstPause),
        prefix,
        Thread.ofVirtual().name("backup")::start,
        InstantSource.system(),
        new SecureRandom());
  }

  default Repository repository() {
    return repository(FIRST_PAUSE);
  }

  /**
   * @param firstPause before the first retry of a request
   */
  Repository repository(Duration firstPause);

  /** About settings of the store that can harm backups. Call it after the command's writes. */
  List<String> warnings();

  String locationOf(String key);

  @Override
  void close();
}
