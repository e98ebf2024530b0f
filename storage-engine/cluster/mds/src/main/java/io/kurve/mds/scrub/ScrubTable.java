package io.kurve.mds.scrub;

import io.kurve.core.id.ChunkserverId;
import io.kurve.mds.state.Table;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The scrub's settings and each disk's progress. Empty in a cluster of format 1. */
public final class ScrubTable implements Table {
  private final Map<ChunkserverId, DiskScrubRecord> disks = new TreeMap<>();
  private ScrubSettingsRecord settings = ScrubSettingsRecord.STANDARD;

  @Override
  public List<Handler<?>> handlers() {
    return List.of(
        new Handler<>(
            ScrubSettingsRecord.KIND,
            (record, _) -> settings = record,
            _ -> settings = ScrubSettingsRecord.STANDARD),
        new Handler<>(
            DiskScrubRecord.KIND,
            (record, _) -> disks.put(record.disk(), record),
            record -> disks.remove(record.disk())));
  }

  @Override
  public void clear() {
    disks.clear();
    settings = ScrubSettingsRecord.STANDARD;
  }

  ScrubSettingsRecord settings() {
    return settings;
  }

  Optional<DiskScrubRecord> disk(ChunkserverId id) {
    return Optional.ofNullable(disks.get(id));
  }
}
