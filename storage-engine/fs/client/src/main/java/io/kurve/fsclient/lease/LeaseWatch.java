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

/** Keeps one watch open at the metaserver, which renews the mount's leases and brings notices. */
public final class LeaseWatch {
  private static final Logger LOG = LoggerFactory.getLogger(LeaseWatch.class);

  /** What one lease and its name take in the heap. */
  private static final int LEASE_BYTES = 768;

  private final MountLeases leases;
  private final LeaseCache cache;
  private final Lifetime mount;
  private final Function<FileRequest.Builder, FileReply> metaserver;
  private final Path marker;

  /**
   * Must precede the mount's first reply to the kernel.
   *
   * @param marker a file that tells a successor that the kernel may have names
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
      // The predecessor's last reply may have been late (F38).
      leases.withholdReplies();
    }
  }

  public static LeaseBudget budgetForHeap(long heapBytes) {
    return new LeaseBudget(heapBytes / 8 / LEASE_BYTES);
  }

  /** Begins a term, and returns when it has ended. */
  public void runTerm(LeaseBudget budget, LongPredicate isOpen) {
    LeaseBudget.Share share = budget.newShare();
    try {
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
