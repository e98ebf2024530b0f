package io.kurve.mds.scrub;

import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ScrubSteps.Position;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.StoredRecord;
import io.kurve.mds.scrub.Findings.Finding;
import io.kurve.mds.topology.ChunkserverRecord;
import io.kurve.protocol.v1.StoredDiskScrub;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The scrub of one disk.
 *
 * @param pass the running pass, or else the last one
 * @param finished the end of the last complete pass
 */
public record DiskScrubRecord(
    ChunkserverId disk,
    Pass pass,
    Optional<Instant> finished,
    long repairedBlocks,
    Optional<Instant> lastRepair,
    Findings findings)
    implements StoredRecord {

  static final RecordKind<DiskScrubRecord> KIND =
      RecordKind.protobuf(
          27,
          DiskScrubRecord.class,
          StoredDiskScrub.parser(),
          DiskScrubRecord::write,
          DiskScrubRecord::read);

  /** The first scheduled pass is due one interval after the disk has joined. */
  static DiskScrubRecord initial(ChunkserverRecord disk) {
    return new DiskScrubRecord(
        disk.id(),
        Pass.begin(disk.registered(), 0, false, List.of()),
        Optional.empty(),
        0,
        Optional.empty(),
        Findings.NONE);
  }

  DiskScrubRecord with(Pass next) {
    return new DiskScrubRecord(disk, next, finished, repairedBlocks, lastRepair, findings);
  }

  DiskScrubRecord with(Findings next) {
    return new DiskScrubRecord(disk, pass, finished, repairedBlocks, lastRepair, next);
  }

  DiskScrubRecord finishedAt(Instant now) {
    return new DiskScrubRecord(disk, pass, Optional.of(now), repairedBlocks, lastRepair, findings);
  }

  DiskScrubRecord repaired(int blocks, Instant now) {
    return blocks == 0
        ? this
        : new DiskScrubRecord(
            disk, pass, finished, repairedBlocks + blocks, Optional.of(now), findings);
  }

  @Override
  public String key() {
    return Keys.of("scrub", disk.value());
  }

  @Override
  public RecordKind<DiskScrubRecord> kind() {
    return KIND;
  }

  private StoredDiskScrub write() {
    StoredDiskScrub.Builder out =
        StoredDiskScrub.newBuilder()
            .setChunkserver(disk.value())
            .setPass(write(pass))
            .setRepairedBlocks(repairedBlocks)
            .addAllFindings(findings.listed().stream().map(DiskScrubRecord::write).toList())
            .setUnlistedFindings(findings.unlisted());
    finished.map(Instant::toEpochMilli).ifPresent(out::setFinishedMillis);
    lastRepair.map(Instant::toEpochMilli).ifPresent(out::setLastRepairMillis);
    return out.build();
  }

  private static StoredDiskScrub.Pass write(Pass pass) {
    StoredDiskScrub.Pass.Builder out =
        StoredDiskScrub.Pass.newBuilder()
            .setStartedMillis(pass.started().toEpochMilli())
            .setRequests(pass.requests())
            .setRequested(pass.requested())
            .setSlots(pass.slots())
            .setReadBytes(pass.readBytes())
            .setSkippedComparisons(pass.skippedComparisons());
    for (Pass.Remaining rest : pass.remaining()) {
      out.addRemainingBuilder()
          .setCopyset(rest.copyset().value())
          .setChunk(rest.from().chunk())
          .setBlock(rest.from().block());
    }
    return out.build();
  }

  private static StoredDiskScrub.Finding write(Finding finding) {
    return StoredDiskScrub.Finding.newBuilder()
        .setCopyset(finding.copyset().value())
        .setVolume(finding.chunk().volume().value())
        .setIndex(finding.chunk().index())
        .setChunk(finding.chunk().chunk().value())
        .setKind(StoredDiskScrub.Kind.valueOf(finding.kind().name()))
        .setBlocks(finding.blocks())
        .build();
  }

  private static DiskScrubRecord read(StoredDiskScrub in) {
    return new DiskScrubRecord(
        new ChunkserverId(in.getChunkserver()),
        read(in.getPass()),
        instant(in.hasFinishedMillis(), in.getFinishedMillis()),
        in.getRepairedBlocks(),
        instant(in.hasLastRepairMillis(), in.getLastRepairMillis()),
        new Findings(
            in.getFindingsList().stream().map(DiskScrubRecord::read).toList(),
            in.getUnlistedFindings()));
  }

  private static Pass read(StoredDiskScrub.Pass in) {
    return new Pass(
        Instant.ofEpochMilli(in.getStartedMillis()),
        in.getRequests(),
        in.getRequested(),
        in.getRemainingList().stream()
            .map(rest ->
                new Pass.Remaining(
                    new CopysetId(rest.getCopyset()),
                    new Position(rest.getChunk(), rest.getBlock())))
            .toList(),
        in.getSlots(),
        in.getReadBytes(),
        in.getSkippedComparisons());
  }

  private static Finding read(StoredDiskScrub.Finding in) {
    return new Finding(
        new CopysetId(in.getCopyset()),
        new ChunkAddress(new VolumeId(in.getVolume()), in.getIndex(), new ChunkId(in.getChunk())),
        Findings.Kind.valueOf(in.getKind().name()),
        in.getBlocks());
  }

  private static Optional<Instant> instant(boolean set, long millis) {
    return set ? Optional.of(Instant.ofEpochMilli(millis)) : Optional.empty();
  }
}
