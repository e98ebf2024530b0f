package io.kurve.fsclient.mount;

import io.kurve.core.failure.KurveException;
import io.kurve.core.time.EventLoop;
import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.FileOperations;
import io.kurve.fsclient.FileSystemMetrics;
import io.kurve.fsclient.Lifetime;
import io.kurve.fsclient.Mount;
import io.kurve.fsclient.MountSettings;
import io.kurve.fsclient.MountStatus;
import io.kurve.fsclient.cache.Folders;
import io.kurve.fsclient.cache.LoggedSlice;
import io.kurve.fsclient.lease.LeaseWatch;
import io.kurve.fsclient.read.Reads;
import io.kurve.fsclient.session.AccessTimes;
import io.kurve.fsclient.session.Handles;
import io.kurve.fsclient.session.Inodes;
import io.kurve.fsclient.session.MountContext;
import io.kurve.fsclient.session.Session;
import io.kurve.fsclient.write.Credit;
import io.kurve.fsclient.write.SliceIds;
import io.kurve.fsclient.write.Uploads;
import io.kurve.fsclient.write.Writes;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.LeaseBudget;
import io.kurve.fsprotocol.MountKeys;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Renew;
import io.kurve.fsprotocol.v1.Usage;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Wires the parts of one mount, runs its periodic work, and ends it. */
final class CachedMount implements Mount {
  private static final Logger LOG = LoggerFactory.getLogger(CachedMount.class);
  private static final Duration TICK = Duration.ofSeconds(1);
  private static final Duration SEAL_AGE = Duration.ofSeconds(5);
  private static final Duration RENEWAL = Duration.ofSeconds(3);
  private static final Duration BETWEEN_TERMS = Duration.ofMillis(250);
  private static final Duration ABORT_TIMEOUT = Duration.ofSeconds(2);

  private final MountContext mount;
  private final Lifetime lifetime;
  private final FileMetadata metadata;
  private final EventLoop timers;
  private final Runnable whenLeft;
  private final Inodes inodes;
  private final Handles handles;
  private final Credit credit;
  private final SliceIds ids;
  private final Uploads uploads;
  private final Reads reads;
  private final Writes writes;
  private final AccessTimes accessTimes;
  private final FileSystemMetrics.OfMount meter;
  private final MountedFiles files;
  private volatile Usage usage = Usage.getDefaultInstance();
  private boolean left;

  /**
   * @param whenLeft runs once, when the mount no longer uses its folder
   */
  CachedMount(
      MountContext mount,
      FileMetadata metadata,
      EventLoop timers,
      InstantSource clock,
      Runnable whenLeft) {
    this.mount = mount;
    this.lifetime = mount.lifetime();
    this.metadata = metadata;
    this.timers = timers;
    this.whenLeft = whenLeft;
    inodes = new Inodes(mount.session(), mount.ledger(), lifetime, mount.metrics());
    handles = new Handles(mount.session(), mount.ledger(), inodes, clock);
    credit = new Credit(mount.session(), mount.ledger());
    ids = new SliceIds(mount.session(), mount.ledger());
    uploads = new Uploads(mount, inodes, credit, ids);
    reads = new Reads(mount, inodes, uploads);
    writes = new Writes(mount, inodes, credit, uploads, clock);
    meter = mount.metrics().mount(mount.settings().fileSystem());
    accessTimes = new AccessTimes(mount, inodes, clock);
    files = new MountedFiles(mount, inodes, handles, reads, writes, uploads, accessTimes, meter);
  }

  CachedMount start(LeaseBudget leaseBudget) throws IOException {
    mount.cache().addMounts(1);
    try {
      writes.recover();
    } catch (IOException e) {
      suspend();
      throw e;
    }
    Session session = mount.session();
    LeaseWatch watch =
        new LeaseWatch(session.leases(), lifetime, session::call, mount.folder().leaseMarker());
    lifetime.spawn(
        "lease watch",
        () -> {
          lifetime.await(session.leasesOffered());
          repeat(
              BETWEEN_TERMS,
              () ->
                  watch.runTerm(
                      leaseBudget, inode -> inodes.test(inode, file -> file.handles > 0)));
        });
    lifetime.spawn("renewal", () -> repeat(RENEWAL, this::renew));
    lifetime.spawn("access times", () -> repeat(TICK, accessTimes::send));
    lifetime.spawn("cache upkeep", () -> repeat(TICK, this::tick));
    return this;
  }

  @Override
  public FileOperations files() {
    return files;
  }

  @Override
  public MountSettings settings() {
    return mount.settings();
  }

  @Override
  public Optional<MountKeys> keys() {
    return mount.sliceFiles().keys();
  }

  @Override
  public MountStatus status() {
    return new MountStatus(
        lifetime.state(),
        mount.session().id(),
        usage,
        uploads.pendingBytes(),
        handles.count(),
        lifetime.problem().or(uploads::problem));
  }

  @Override
  public void warm(String path, LongConsumer progress) {
    reads.warm(files, path, progress);
  }

  @Override
  public void suspend() {
    lifetime.end(MountStatus.State.SUSPENDED);
    leave(false);
  }

  @Override
  public void close() {
    try {
      uploads.sealOlderThan(Duration.ZERO);
      mount.ledger().await(uploads::isIdle);
      accessTimes.send();
      mount.session().sync();
      // A renewal that is refused after the close must not count as a fence.
      lifetime.expectFence();
      lifetime.await(Session.close(metadata, mount.session().id()));
    } catch (ErrnoException e) {
      LOG.debug("Mount {} was fenced or aborted before it was closed", settings().mountId(), e);
      // A mount that has failed on this node still has its session.
      abort();
      return;
    } catch (KurveException e) {
      // The folder stays, so that the next salvage closes the session.
      suspend();
      throw e;
    }
    lifetime.end(MountStatus.State.CLOSED);
    leave(true);
  }

  @Override
  public void abort() {
    lifetime.end(MountStatus.State.CLOSED);
    if (lifetime.state() == MountStatus.State.SUSPENDED) {
      return;
    }
    leave(true);
    CompletableFuture<Boolean> closed =
        Session.close(metadata, mount.session().id()).exceptionally(_ -> false);
    EventLoop.Timer timer = timers.schedule(ABORT_TIMEOUT, () -> closed.complete(false));
    if (!closed.join()) {
      LOG.warn(
          "Session {} of {} is still open and keeps its locks; end it with `kurve fs evict`",
          mount.session().id(),
          settings().fileSystem());
    }
    timer.cancel();
  }

  private synchronized void leave(boolean deleteFolder) {
    if (left) {
      return;
    }
    left = true;
    lifetime.leaveFolder(mount.ledger()::close);
    uploads.abandon();
    mount.cache().addMounts(-1);
    meter.end();
    try {
      if (deleteFolder && lifetime.state() != MountStatus.State.SUSPENDED) {
        String why = lifetime.problem().orElse("the unmount was forced");
        for (LoggedSlice slice : mount.ledger().state().slices()) {
          mount.folder().keepAsLost(slice, settings(), why);
        }
        Folders.delete(mount.folder().path());
      }
    } catch (IOException e) {
      throw Folders.failure(mount.folder().path(), e);
    } finally {
      whenLeft.run();
    }
  }

  private void repeat(Duration interval, Runnable work) {
    while (!lifetime.hasEnded()) {
      work.run();
      lifetime.pause(interval);
    }
  }

  private void tick() {
    uploads.sealOlderThan(SEAL_AGE);
    meter.pendingFor(uploads.oldestAge());
    mount.cache().refresh();
    inodes.dropExpired();
    // Waiting calls look at their deadlines, and at the cache's new limits.
    mount.ledger().wake();
  }

  private void renew() {
    Renew.Builder renewal = handles.renewal().setSettledBelow(ids.settledBelow());
    try {
      usage = inodes.ask(FileRequest.newBuilder().setRenew(renewal)).getUsage();
      credit.returnIfIdle();
    } catch (ErrnoException e) {
      LOG.debug("A renewal of session {} has ended with errno {}", mount.session().id(), e.errno());
    }
  }
}
