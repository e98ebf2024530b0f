package io.kurve.mds.scrub;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.ScrubPolicy;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Count;
import io.kurve.core.unit.Geometry;
import io.kurve.core.unit.TimeSpan;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.scrub.Findings.Finding;
import io.kurve.mds.scrub.Findings.Kind;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.mds.topology.Names;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeTable;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Puts findings into words: one line for each disk and kind, with the affected volumes. */
final class ScrubReasons {
  private static final Duration NOTICE_LASTS = Duration.ofDays(7);
  private static final int NAMED_VOLUMES = 16;
  private static final int NAMED_OFFSETS = 4;
  private static final String CHECK_DEVICE =
      "check the device (dmesg, smartctl), and replace it if the damage recurs";

  private final LeaderContext context;
  private final ScrubPolicy policy;
  private final VolumeTable volumeTable;
  private final SnapshotTable snapshotTable;
  private final List<Reason> problems = new ArrayList<>();
  private final List<Reason> notices = new ArrayList<>();

  ScrubReasons(LeaderContext context, ScrubPolicy policy) {
    this.context = context;
    this.policy = policy;
    this.volumeTable = context.table(VolumeTable.class);
    this.snapshotTable = context.table(SnapshotTable.class);
  }

  List<Reason> problems() {
    return problems;
  }

  List<Reason> notices() {
    return notices;
  }

  void add(ChunkserverRecord disk, DiskScrub scrub) {
    String name = Names.of(disk);
    Findings findings = scrub.findings();
    for (Kind kind : Kind.values()) {
      List<Finding> found = findings.of(kind).toList();
      if (!found.isEmpty()) {
        problems.add(problem(disk, kind, findings.blocks(kind), found));
      }
    }
    if (findings.unlisted() > 0) {
      problems.add(
          new Reason(
              "SCRUB_FINDINGS_UNLISTED",
              name,
              "%s had more damaged or differing chunks than the %d that the scrub keeps track of; its chunkserver's log names the damaged ones"
                  .formatted(name, Findings.MOST_LISTED),
              "follow the remedies of the listed findings, then run `kurve scrub start`"));
    }
    addNotices(disk, scrub);
  }

  private Reason problem(ChunkserverRecord disk, Kind kind, long blocks, List<Finding> found) {
    String name = Names.of(disk);
    String affected = "; affected: " + affected(found);
    String chunks = Count.of(found.size(), "chunk differs", "chunks differ");
    return switch (kind) {
      case LOST ->
          new Reason(
              "BLOCKS_LOST",
              name,
              "%s: %s damaged on every replica, and reads fail there with EIO%s"
                  .formatted(name, Count.of(blocks, "block is", "blocks are"), affected),
              "restore the data from a backup, or overwrite it; delete the snapshots that hold it");
      case WAITING ->
          new Reason(
              "BLOCKS_UNREPAIRED",
              name,
              "%s: %s damaged and can't be repaired from another replica now%s"
                  .formatted(name, Count.of(blocks, "block is", "blocks are"), affected),
              "start the chunkservers that are down: the repair is retried every minute; if this"
                  + " persists, replace the disk");
      case OUTVOTED ->
          new Reason(
              "REPLICAS_DIFFER",
              name,
              "%s: %s from the majority of the replicas, although no checksum is damaged; nothing was changed%s"
                  .formatted(name, chunks, affected),
              "stop this disk's chunkserver and replace the disk, so that its replicas are rebuilt"
                  + " from the majority; then check the affected data");
      case DISPUTED ->
          new Reason(
              "REPLICAS_DIFFER",
              name,
              "%s: %s from another replica, and no majority agrees; nothing was changed%s"
                  .formatted(name, chunks, affected),
              "start the chunkservers that are down, so that all replicas are compared; if all are"
                  + " up, restore the data from a backup");
    };
  }

  private void addNotices(ChunkserverRecord disk, DiskScrub scrub) {
    String name = Names.of(disk);
    DiskScrubRecord state = scrub.state();
    state
        .lastRepair()
        .filter(this::isRecent)
        .ifPresent(last ->
            notices.add(
                new Reason(
                    "BLOCKS_REPAIRED",
                    name,
                    "%s: the scrub has repaired %s, the last at %s; no data was lost"
                        .formatted(
                            name,
                            Count.of(state.repairedBlocks(), "damaged block", "damaged blocks"),
                            shown(last)),
                    CHECK_DEVICE)));
    if (disk.replica().store().isSuccessor() && isRecent(disk.registered())) {
      notices.add(
          new Reason(
              "DISK_ERASED",
              name,
              "%s had a damaged WAL, and rejoined as an empty disk at %s"
                  .formatted(name, shown(disk.registered())),
              CHECK_DEVICE));
    }
    if (!state.pass().isOver() && scrub.nextStart().filter(context.now()::isAfter).isPresent()) {
      notices.add(
          new Reason(
              ScrubService.OVERDUE,
              name,
              "%s: the scrub that began at %s takes longer than its interval of %s"
                  .formatted(
                      name, shown(state.pass().started()), TimeSpan.toHuman(policy.interval())),
              "see `kurve scrub status`; raise the scrub's rate or interval with `kurve cluster policy`"));
    }
  }

  private boolean isRecent(Instant event) {
    return event.plus(NOTICE_LASTS).isAfter(context.now());
  }

  private String affected(List<Finding> found) {
    Map<VolumeId, List<ChunkAddress>> chunks = new TreeMap<>();
    found.forEach(one ->
        chunks.computeIfAbsent(one.chunk().volume(), _ -> new ArrayList<>()).add(one.chunk()));
    return firstOf(
        chunks.entrySet().stream()
            .map(entry -> describe(entry.getKey(), entry.getValue()))
            .toList(),
        NAMED_VOLUMES);
  }

  private String describe(VolumeId volume, List<ChunkAddress> chunks) {
    // The index of a slot for extents lies beyond the end of every volume.
    long size = volumeTable.volume(volume).map(VolumeRecord::sizeBytes).orElse(0L);
    List<String> offsets =
        chunks.stream()
            .map(ChunkAddress::index)
            .filter(index -> index < Math.ceilDiv(size, Geometry.CHUNK_BYTES))
            .sorted()
            .map(index -> new ByteSize(index * Geometry.CHUNK_BYTES).toString())
            .toList();
    List<String> details = new ArrayList<>();
    if (!offsets.isEmpty()) {
      details.add("in the 16 MiB from offset " + firstOf(offsets, NAMED_OFFSETS));
    }
    if (snapshotTable.hasSnapshots(volume)) {
      details.add("perhaps its snapshots");
    }
    List<String> clones = descendants(volume).map(this::name).distinct().toList();
    if (!clones.isEmpty()) {
      details.add("perhaps its clones " + firstOf(clones, NAMED_VOLUMES));
    }
    return name(volume) + (details.isEmpty() ? "" : " (" + String.join("; ", details) + ")");
  }

  private Stream<VolumeId> descendants(VolumeId volume) {
    return snapshotTable.clones().stream()
        .filter(clone -> clone.origin().volume().equals(volume))
        .flatMap(clone -> Stream.concat(Stream.of(clone.volume()), descendants(clone.volume())));
  }

  private String name(VolumeId volume) {
    return volumeTable
        .volume(snapshotTable.currentId(volume))
        .map(VolumeRecord::name)
        .orElse(volume.toString());
  }

  private static String firstOf(List<String> all, int most) {
    String first = String.join(", ", all.subList(0, Math.min(most, all.size())));
    return all.size() <= most ? first : first + " and " + (all.size() - most) + " more";
  }

  private static Instant shown(Instant instant) {
    return instant.truncatedTo(ChronoUnit.SECONDS);
  }
}
