package io.kurve.fsclient.lease;

import io.kurve.fsclient.ErrnoException;
import io.kurve.fsclient.Lifetime;
import io.kurve.fsprotocol.LeaseBudget;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Notice;
import io.kurve.fsprotocol.v1.Notices;
import io.kurve.fsprotocol.v1.Watch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The loop that keeps a mount's leases alive. It keeps one watch open at the metaserver. Each watch
 * renews all leases, tells the metaserver which notices the mount has agreed to, and returns with
 * new notices for {@link MountLeases#obey}.
 */
public final class LeaseWatch {
  private static final Logger LOG = LoggerFactory.getLogger(LeaseWatch.class);

  /** The heap that one lease and its name take. */
  private static final int LEASE_BYTES = 768;

  private final MountLeases leases;
  private final LeaseCache cache;

  /** The mount's clock, and its guard for work in the mount's folder. */
  private final Lifetime mount;

  private final Function<FileRequest.Builder, FileReply> metaserver;
  private final Path marker;

  /**
   * Must be called before the mount's first reply to the kernel.
   *
   * @param marker a file that is written before each term. It tells the next volume host that the
   *     kernel may still have leased names.
   */
  public LeaseWatch(
      MountLeases leases,
      Lifetime mount,
      Function<FileRequest.Builder, FileReply> metaserver,
      Path marker) {
    this.leases = leases;
    this.cache = leases.cache();
    this.mount = mount;
    this.metaserver = metaserver;
    this.marker = marker;
    if (Files.exists(marker)) {
      // The previous host's last reply may have given a name that outlasts its lease. The kernel
      // gets no attributes until that name has expired (F38).
      leases.withholdReplies();
    }
  }

  /** Returns the budget for all mounts of a volume host, which is an eighth of its heap. */
  public static LeaseBudget budgetForHeap(long heapBytes) {
    return new LeaseBudget(heapBytes / 8 / LEASE_BYTES);
  }

  /**
   * Begins a term, and returns when the term has ended.
   *
   * @param isOpen whether a program has the inode open on this mount
   */
  public void runTerm(LeaseBudget budget, LongPredicate isOpen) {
    LeaseBudget.Share share = budget.newShare();
    try {
      // The new term ends the earlier ones at the metaserver, so their names must expire first.
      leases.awaitNames();
      var _ = mount.inFolder(() -> Files.write(marker, new byte[0]));
      long term = watch(0, 0, share).getTerm();
      long agreed = 0;
      while (term != 0 && cache.term() == term) {
        List<Notice> notices = watch(term, agreed, share).getNoticesList();
        leases.obey(notices, isOpen);
        agreed = notices.isEmpty() ? agreed : notices.getLast().getSequence();
      }
    } catch (IOException e) {
      LOG.warn(
          "A mount works without leases for a minute, because {} cannot be written: {}",
          marker,
          e.toString());
      mount.pause(Duration.ofMinutes(1));
    } catch (ErrnoException e) {
      LOG.debug("The mount in {} works without leases until its next term", marker.getParent(), e);
    } finally {
      cache.end(cache.term());
      share.close();
    }
  }

  /**
   * Sends one watch, and renews the leases from its reply.
   *
   * @param term 0 to begin a term
   * @param agreed the sequence number of the last notice that the mount has acted on
   */
  private Notices watch(long term, long agreed, LeaseBudget.Share share) {
    Watch.Builder watch =
        Watch.newBuilder()
            .setAgreed(agreed)
            .setLifetimeMillis((int) Math.ceilDiv(leases.kernelNanosLeft(), 1_000_000))
            .setMaxLeases(share.limit(cache.size()));
    long sentNanos = mount.nanoTime();
    Notices reply =
        ErrnoException.check(
                metaserver.apply(FileRequest.newBuilder().setLeaseTerm(term).setWatch(watch)))
            .getNotices();
    cache.renew(term, reply.getTerm(), sentNanos);
    return reply;
  }
}
