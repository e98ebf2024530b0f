package io.kurve.linux.loop;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.metadata.VolumeHostService;
import io.kurve.core.metadata.VolumeSync;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's part of a {@link VolumeSync}: fetches tasks from the MDS, and runs one sync at a time
 * for each device.
 */
public final class SyncWorker implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SyncWorker.class);
  private static final Duration POLL = Duration.ofMillis(500);

  /** A result is due soon, and a schedule's next task often follows it. */
  private static final Duration BUSY_POLL = Duration.ofMillis(100);

  private static final int BUSY_POLLS = 10;

  private final String hostName;
  private final MetadataService mds;
  private final VolumeHostService host;
  private final CountDownLatch closed = new CountDownLatch(1);

  /** Until their results are reported. Only the polling thread uses the map. */
  private final Map<AttachmentId, Job> jobs = new TreeMap<>();

  /**
   * @param result empty if the sync must be tried again
   */
  private record Job(
      List<VolumeSync.Task> tasks, CompletableFuture<Optional<VolumeSync.Result>> result) {}

  private SyncWorker(String hostName, MetadataService mds, VolumeHostService host) {
    this.hostName = hostName;
    this.mds = mds;
    this.host = host;
  }

  public static SyncWorker start(String hostName, MetadataService mds, VolumeHostService host) {
    SyncWorker worker = new SyncWorker(hostName, mds, host);
    Thread.ofPlatform().daemon().name("sync-poll").start(worker::poll);
    return worker;
  }

  private void poll() {
    boolean failing = false;
    int busyPolls = 0;
    try {
      while (!closed.await((busyPolls > 0 ? BUSY_POLL : POLL).toMillis(), TimeUnit.MILLISECONDS)) {
        try {
          busyPolls = exchange() ? BUSY_POLLS : Math.max(0, busyPolls - 1);
          failing = false;
        } catch (RuntimeException e) {
          // Expected while the MDS is down, or of an older release.
          if (!failing) {
            LOG.info("sync requests can't be fetched from the MDS: {}", e.toString());
          }
          failing = true;
          busyPolls = 0;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns whether the MDS waits for a sync. */
  private boolean exchange() {
    List<Job> ended = jobs.values().stream().filter(job -> job.result().isDone()).toList();
    Map<Long, VolumeSync.Result> finished = new TreeMap<>();
    for (Job job : ended) {
      job.result()
          .join()
          .ifPresent(result -> job.tasks().forEach(task -> finished.put(task.ticket(), result)));
    }
    List<VolumeSync.Task> wanted = Stages.await(mds.exchangeSyncs(hostName, finished));
    jobs.values().removeAll(ended);
    // A running sync may have passed the files of a later task, so that task waits for the next.
    wanted.stream()
        .filter(task -> !jobs.containsKey(task.attachment()))
        .collect(Collectors.groupingBy(VolumeSync.Task::attachment))
        .forEach((attachment, tasks) -> jobs.put(attachment, launch(tasks)));
    return !wanted.isEmpty();
  }

  private Job launch(List<VolumeSync.Task> tasks) {
    return new Job(
        tasks,
        CompletableFuture.supplyAsync(
                () -> sync(tasks.getFirst()),
                work -> Thread.ofPlatform().daemon().name("sync").start(work))
            .exceptionally(failure -> failed(Stages.cause(failure).toString())));
  }

  private Optional<VolumeSync.Result> sync(VolumeSync.Task task) {
    try {
      VolumeHostService.AttachedDevice device = Stages.await(host.info(task.volumeName()));
      if (!device.attachment().equals(task.attachment())) {
        return failed(task.attachment() + " has no device");
      }
      CacheFlush.run(Path.of(device.device()));
      return Optional.of(VolumeSync.Result.SYNCED);
    } catch (KurveException e) {
      if (e.code() == ErrorCode.NOT_FOUND) {
        return failed(e.text());
      }
      // The volume host may be restarting. The MDS repeats the task until its time is up.
      LOG.info("volume {} can't be synced yet: {}", task.volumeName(), e.oneLine());
      return Optional.empty();
    } catch (IOException e) {
      return failed(String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  private static Optional<VolumeSync.Result> failed(String why) {
    return Optional.of(new VolumeSync.Result("the sync failed: " + why));
  }

  /** Does not wait for running syncs, which may need the next volume host. */
  @Override
  public void close() {
    closed.countDown();
  }
}
