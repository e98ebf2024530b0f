package io.kurve.mds.volume;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.IoLoad;
import io.kurve.core.metadata.MetadataService;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Versioned;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;

/**
 * Until when each attachment was renewed, on this leader's monotonic clock: a new leader gives each
 * its full time again, and so does one that had to read the metadata store anew. The end of a lease
 * takes nothing away from the writer: it only lets others see that the holder is silent.
 *
 * <p>Also when each was last told that a segment is not mapped: a fence waits until its holder does
 * not believe it any more. A fence also waits for a holder that may read from followers.
 */
public final class AttachmentLeases {
  /** On this clock, so that it is over on one that runs at half the speed. */
  private static final Duration NOT_MAPPED_HOLDS = MetadataService.NOT_MAPPED_HOLDS.multipliedBy(2);

  /** Doubled for the same reason. */
  public static final Duration LOCAL_READ_LEASE = MetadataService.LOCAL_READ_LEASE.multipliedBy(2);

  private final LeaderContext context;
  private final AttachmentTable attachmentTable;
  private final VolumeTable volumeTable;
  private long sinceNanos;
  private final Map<AttachmentId, Long> renewedNanos = new TreeMap<>();

  /** Only the holders' own renewals. An open also starts a lease, but its caller may be gone. */
  private final Map<AttachmentId, Long> holderRenewalNanos = new TreeMap<>();

  private final Map<AttachmentId, Long> notMappedUntilNanos = new TreeMap<>();

  /**
   * Those that are known to read from no follower. An earlier leader may have allowed any other.
   */
  private final Set<AttachmentId> withoutLocalReads = new TreeSet<>();

  private final Map<AttachmentId, IoLoad> loads = new TreeMap<>();
  private final Map<AttachmentId, Boolean> embedded = new TreeMap<>();

  public AttachmentLeases(LeaderContext context) {
    this.context = context;
    this.attachmentTable = context.table(AttachmentTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.sinceNanos = context.loop().nanoTime();
  }

  /** The MDS answers, or does so again: nobody was silent who was not heard. */
  public void restart() {
    sinceNanos = context.loop().nanoTime();
    renewedNanos.clear();
    withoutLocalReads.clear();
    loads.clear();
  }

  void renew(AttachmentId id) {
    renewedNanos.put(id, context.loop().nanoTime());
  }

  void renewByHolder(AttachmentId id) {
    renew(id);
    holderRenewalNanos.put(id, context.loop().nanoTime());
  }

  boolean hasHolderRenewedAfter(AttachmentId id, long nanos) {
    return holderRenewalNanos.getOrDefault(id, nanos) - nanos > 0;
  }

  /** A renewal without a load, as from older software, makes the load unknown. */
  void report(AttachmentId id, Optional<IoLoad> load) {
    load.ifPresentOrElse(known -> loads.put(id, known), () -> loads.remove(id));
  }

  /** The latest load of each volume, summed over the attachments whose lease holds. */
  public Map<VolumeId, IoLoad> loads() {
    Map<VolumeId, IoLoad> byVolume = new TreeMap<>();
    loads.forEach((id, load) -> {
      if (!expired(id)) {
        attachmentTable
            .volumeOf(id)
            .ifPresent(volume -> byVolume.merge(volume, load, IoLoad::plus));
      }
    });
    return byVolume;
  }

  boolean isThrottled(AttachmentId id) {
    return !expired(id) && loads.getOrDefault(id, IoLoad.IDLE).throttled();
  }

  void reportEmbedded(AttachmentId id, boolean isEmbedded) {
    embedded.put(id, isEmbedded);
  }

  /** Empty until the first renewal that this leader receives. */
  Optional<Boolean> isEmbedded(AttachmentId id) {
    return Optional.ofNullable(embedded.get(id));
  }

  void forget(AttachmentId id) {
    embedded.remove(id);
    loads.remove(id);
    renewedNanos.remove(id);
    holderRenewalNanos.remove(id);
    notMappedUntilNanos.remove(id);
    withoutLocalReads.remove(id);
  }

  /** The attachment is new, and nobody has been told its id. */
  void created(AttachmentId id) {
    withoutLocalReads.add(id);
  }

  /** Its holder is told now that its machine has disks. */
  void toldLocalDisks(AttachmentId id) {
    withoutLocalReads.remove(id);
  }

  boolean allowsLocalReads() {
    return context.table(ClusterTable.class).format() >= ClusterFormat.WITH_LOCAL_READS;
  }

  /** Counts from the moment when the last copyset has refused the attachment (rule D29). */
  Duration untilLocalReadsEnd(AttachmentId id) {
    return allowsLocalReads() && !withoutLocalReads.contains(id) ? LOCAL_READ_LEASE : Duration.ZERO;
  }

  /** Its holder is told now that a segment is not mapped. */
  void toldNotMapped(AttachmentId id) {
    notMappedUntilNanos.put(id, context.loop().nanoTime() + NOT_MAPPED_HOLDS.toNanos());
  }

  /** Its holder asks for nothing any more, so what it was told does not matter. */
  void atRest(AttachmentId id) {
    notMappedUntilNanos.put(id, context.loop().nanoTime());
    withoutLocalReads.add(id);
  }

  /** What an earlier leader told it is not known here. */
  Duration untilNotMappedIsForgotten(AttachmentId id) {
    long until = notMappedUntilNanos.getOrDefault(id, sinceNanos + NOT_MAPPED_HOLDS.toNanos());
    return Duration.ofNanos(Math.max(0, until - context.loop().nanoTime()));
  }

  boolean expired(AttachmentId id) {
    return silence(id).compareTo(context.timings().attachmentLease()) >= 0;
  }

  private Duration silence(AttachmentId id) {
    return Duration.ofNanos(context.loop().nanoTime() - renewedNanos.getOrDefault(id, sinceNanos));
  }

  /** A host that lets leases expire, for how long it has been silent, and whose volumes it has. */
  public record SilentHost(String name, Duration silence, List<String> volumes) {}

  public List<SilentHost> silentHosts() {
    Map<String, Duration> silences = new TreeMap<>();
    Map<String, List<String>> volumes = new TreeMap<>();
    for (Versioned<VolumeRecord> stored : volumeTable.volumes().values()) {
      VolumeRecord volume = stored.record();
      for (AttachmentEntry entry : attachmentTable.attachments(volume.id()).record().entries()) {
        if (!volume.isInternal()
            && describe(volume, entry).state() == Attachment.State.LEASE_EXPIRED) {
          silences.merge(
              entry.host(), silence(entry.id()), BinaryOperator.minBy(Duration::compareTo));
          volumes.computeIfAbsent(entry.host(), _ -> new ArrayList<>()).add(volume.name());
        }
      }
    }
    return silences.entrySet().stream()
        .map(host ->
            new SilentHost(
                host.getKey(),
                host.getValue(),
                List.copyOf(volumes.getOrDefault(host.getKey(), List.of()))))
        .toList();
  }

  Attachment describe(VolumeRecord volume, AttachmentEntry entry) {
    Attachment.State state =
        entry.fencing()
            ? Attachment.State.FENCING
            : expired(entry.id()) ? Attachment.State.LEASE_EXPIRED : Attachment.State.OPEN;
    return new Attachment(
        entry.id(), volume.id(), volume.name(), entry.host(), entry.since(), state);
  }
}
