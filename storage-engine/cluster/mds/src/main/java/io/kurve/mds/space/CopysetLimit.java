package io.kurve.mds.space;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.unit.Count;
import io.kurve.mds.state.Image;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.Names;
import io.kurve.mds.topology.SlotUse;
import io.kurve.mds.topology.TopologyTable;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeTable;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which copysets are near their own limit for what is written after snapshots. More disks do not
 * raise this limit, which only format 2 has. An instance describes the moment of its creation.
 */
public final class CopysetLimit {
  private static final int NAMED_VOLUMES = 5;

  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final TopologyTable topologyTable;
  private final SlotUse use;

  /**
   * @param percent of the fullest copyset
   * @param volumes those with data in these copysets that have snapshots or clones, or are clones
   */
  public record Shortage(List<CopysetId> copysets, int percent, List<String> volumes) {
    public boolean full() {
      return isFull(percent);
    }

    public String text() {
      return "%s %s at %s%d %% of a copyset's limit for what is written after snapshots"
          .formatted(
              Names.of(copysets),
              Count.form(copysets.size(), "is", "are"),
              copysets.size() == 1 || full() ? "" : "up to ",
              percent);
    }

    public String remedy() {
      if (volumes.isEmpty()) {
        return "wait until the space of deleted snapshots is freed, or discard unused data with fstrim";
      }
      return "delete snapshots of %s%s (`kurve snapshot list` shows their space); if they have or are clones, run `kurve volume flatten CLONE`; `kurve cluster upgrade` removes this limit"
          .formatted(
              volumes.stream().limit(NAMED_VOLUMES).collect(Collectors.joining(", ")),
              volumes.size() > NAMED_VOLUMES ? ", …" : "");
    }
  }

  public CopysetLimit(Image image, SlotUse use) {
    this.snapshotTable = image.table(SnapshotTable.class);
    this.volumeTable = image.table(VolumeTable.class);
    this.topologyTable = image.table(TopologyTable.class);
    this.use = use;
  }

  /**
   * One for the full copysets and one for the nearly full ones, if any write there can need an
   * extent.
   */
  public List<Shortage> shortages() {
    return Stream.<IntPredicate>of(
            CopysetLimit::isFull,
            percent -> !isFull(percent) && percent >= ExtentSpace.NEARLY_FULL_PERCENT)
        .flatMap(level -> shortage(topologyTable.copysets().values().stream(), level).stream())
        .filter(shortage -> !shortage.volumes().isEmpty())
        .toList();
  }

  /** Only at the limit: a schedule deletes its oldest snapshot after it has taken a new one. */
  void requireSpaceForSnapshot(VolumeRecord volume) {
    Stream<CopysetRecord> copysets =
        volumeTable.reservedChunksOf(volume.id()).keySet().stream()
            .flatMap(id -> Stream.ofNullable(topologyTable.copysets().get(id)));
    shortage(copysets, CopysetLimit::isFull)
        .ifPresent(shortage -> {
          throw new KurveException(
              ErrorCode.NO_SPACE,
              "volume " + volume.name() + " can't be snapshotted: " + shortage.text(),
              shortage.remedy());
        });
  }

  private static boolean isFull(int percent) {
    return percent == 100;
  }

  private Optional<Shortage> shortage(Stream<CopysetRecord> among, IntPredicate level) {
    List<CopysetRecord> found = among.filter(copyset -> level.test(percent(copyset))).toList();
    if (found.isEmpty()) {
      return Optional.empty();
    }
    List<CopysetId> ids = found.stream().map(copyset -> copyset.copyset().id()).toList();
    List<String> volumes =
        volumeTable.volumes().keySet().stream()
            .filter(id -> snapshotTable.hasSnapshots(id) || snapshotTable.asClone(id).isPresent())
            .filter(volumeTable.reservesIn(ids))
            .flatMap(id -> volumeTable.volume(id).stream())
            .map(VolumeRecord::name)
            .distinct()
            .toList();
    return Optional.of(
        new Shortage(ids, found.stream().mapToInt(this::percent).max().orElseThrow(), volumes));
  }

  private int percent(CopysetRecord copyset) {
    return use.layerPercent(copyset.copyset());
  }
}
