package io.kurve.mds.scrub;

import io.kurve.core.metadata.ScrubPolicy;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.StoredRecord;
import io.kurve.protocol.v1.StoredScrubSettings;
import java.time.Duration;

/**
 * The scrub's policy. Without this record the standard policy applies.
 *
 * @param requests how often a scrub was requested; a disk whose last pass saw fewer begins a pass
 */
public record ScrubSettingsRecord(ScrubPolicy policy, long requests) implements StoredRecord {
  static final RecordKind<ScrubSettingsRecord> KIND =
      RecordKind.protobuf(
          26,
          ScrubSettingsRecord.class,
          StoredScrubSettings.parser(),
          ScrubSettingsRecord::write,
          ScrubSettingsRecord::read);

  static final ScrubSettingsRecord STANDARD = new ScrubSettingsRecord(ScrubPolicy.STANDARD, 0);

  @Override
  public String key() {
    return Keys.of("scrub-settings");
  }

  @Override
  public RecordKind<ScrubSettingsRecord> kind() {
    return KIND;
  }

  private StoredScrubSettings write() {
    return StoredScrubSettings.newBuilder()
        .setIntervalMillis(policy.interval().toMillis())
        .setBytesPerSecond(policy.bytesPerSecond())
        .setRequests(requests)
        .build();
  }

  private static ScrubSettingsRecord read(StoredScrubSettings in) {
    return new ScrubSettingsRecord(
        new ScrubPolicy(Duration.ofMillis(in.getIntervalMillis()), in.getBytesPerSecond()),
        in.getRequests());
  }
}
