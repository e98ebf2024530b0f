package io.kurve.protocol.convert;

import static io.kurve.protocol.convert.Ids.checked;

import com.google.protobuf.ByteString;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.MdsTerm;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreId;
import io.kurve.core.id.StoreStart;
import io.kurve.core.id.VolumeId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import io.kurve.core.metadata.ChunkserverCommands.Authority;
import io.kurve.core.metadata.ChunkserverCommands.Grant;
import io.kurve.core.metadata.ChunkserverRegistry.DamagedStore;
import io.kurve.core.metadata.ChunkserverRegistry.HeartbeatReply;
import io.kurve.core.metadata.ChunkserverRegistry.MetadataReserve;
import io.kurve.core.metadata.ChunkserverRegistry.Newcomer;
import io.kurve.core.metadata.ChunkserverRegistry.Registration;
import io.kurve.core.metadata.ChunkserverReport;
import io.kurve.core.metadata.ChunkserverReport.Capacity;
import io.kurve.core.metadata.ChunkserverReport.CopysetReport;
import io.kurve.core.metadata.ChunkserverReport.OutOfService;
import io.kurve.core.metadata.ChunkserverReport.Seen;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.CopysetContents;
import io.kurve.core.metadata.DiskCopies.CopyHeader;
import io.kurve.core.metadata.DiskCopies.CopyPiece;
import io.kurve.core.metastore.Bytes;
import io.kurve.protocol.v1.AuthorityRecord;
import io.kurve.protocol.v1.CapacityRecord;
import io.kurve.protocol.v1.ContentsRecord;
import io.kurve.protocol.v1.CopysetReportRecord;
import io.kurve.protocol.v1.DurableIndex;
import io.kurve.protocol.v1.GrantRequest;
import io.kurve.protocol.v1.HeartbeatAnswer;
import io.kurve.protocol.v1.HeartbeatRequest;
import io.kurve.protocol.v1.MetadataCopyPiece;
import io.kurve.protocol.v1.OutOfServiceRecord;
import io.kurve.protocol.v1.PermitEraseRequest;
import io.kurve.protocol.v1.RegisterReply;
import io.kurve.protocol.v1.RegisterRequest;
import io.kurve.protocol.v1.SeenRecord;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Registrations, heartbeats and commands. */
public final class ChunkserverMessages {
  private ChunkserverMessages() {}

  public static RegisterRequest newcomer(Newcomer newcomer) {
    RegisterRequest.Builder request =
        RegisterRequest.newBuilder()
            .setCluster(Ids.uuid(newcomer.cluster().value()))
            .setStore(Ids.uuid(newcomer.store().value()))
            .setChunkserverId(newcomer.id().map(ChunkserverId::value).orElse(0L))
            .setStoreGeneration(newcomer.start().generation().value())
            .setStartId(newcomer.start().id())
            .setAddresses(PlaceMessages.addresses(newcomer.addresses()))
            .setFailureDomain(newcomer.failureDomain())
            .setDiskName(newcomer.diskName())
            .setPool(PoolMessages.poolField(newcomer.labels().pool()))
            .setZone(newcomer.labels().zone().orElse(""))
            .setCapacity(capacity(newcomer.capacity()))
            .setSeen(seen(newcomer.seen()));
    new TreeMap<>(newcomer.durableIndexes())
        .forEach((copyset, index) ->
            request.addDurableIndexes(
                DurableIndex.newBuilder()
                    .setCopyset(PlaceMessages.copyset(copyset))
                    .setIndex(index)));
    return request.build();
  }

  public static Newcomer newcomer(RegisterRequest request) {
    return checked(() -> {
      Map<CopysetKey, Long> indexes = new TreeMap<>();
      request
          .getDurableIndexesList()
          .forEach(i -> indexes.put(PlaceMessages.copyset(i.getCopyset()), i.getIndex()));
      return new Newcomer(
          new ClusterId(Ids.uuid(request.getCluster())),
          new StoreId(Ids.uuid(request.getStore())),
          request.getChunkserverId() == 0
              ? Optional.empty()
              : Optional.of(new ChunkserverId(request.getChunkserverId())),
          start(request.getStoreGeneration(), request.getStartId()),
          PlaceMessages.addresses(request.getAddresses()),
          request.getFailureDomain(),
          request.getDiskName(),
          capacity(request.getCapacity()),
          seen(request.getSeen()),
          indexes,
          PoolMessages.labels(request.getPool(), request.getZone()));
    });
  }

  public static RegisterReply registration(Registration registration) {
    return switch (registration) {
      case Registration.Confirmed confirmed ->
          RegisterReply.newBuilder()
              .setConfirmed(
                  RegisterReply.Confirmed.newBuilder()
                      .setChunkserverId(confirmed.id().value())
                      .setHeartbeatMillis(confirmed.heartbeatInterval().toMillis())
                      .addAllSuperseded(
                          confirmed.superseded().stream()
                              .sorted()
                              .map(PlaceMessages::copyset)
                              .toList()))
              .build();
      case Registration.Unconfirmed unconfirmed ->
          RegisterReply.newBuilder()
              .setUnconfirmed(RegisterReply.Unconfirmed.newBuilder().setWhy(unconfirmed.why()))
              .build();
    };
  }

  public static Registration registration(RegisterReply reply) {
    return switch (reply.getRegistrationCase()) {
      case CONFIRMED ->
          checked(() ->
              new Registration.Confirmed(
                  new ChunkserverId(reply.getConfirmed().getChunkserverId()),
                  Duration.ofMillis(reply.getConfirmed().getHeartbeatMillis()),
                  reply.getConfirmed().getSupersededList().stream()
                      .map(PlaceMessages::copyset)
                      .collect(Collectors.toSet())));
      case UNCONFIRMED -> new Registration.Unconfirmed(reply.getUnconfirmed().getWhy());
      case REGISTRATION_NOT_SET -> throw new BadMessage("an unknown answer to a registration");
    };
  }

  public static PermitEraseRequest damagedStore(DamagedStore store) {
    return PermitEraseRequest.newBuilder()
        .setStore(Ids.uuid(store.store().value()))
        .setChunkserverId(store.id().map(ChunkserverId::value).orElse(0L))
        .setSeen(seen(store.seen()))
        .setDamage(store.damage())
        .build();
  }

  public static DamagedStore damagedStore(PermitEraseRequest request) {
    return checked(() ->
        new DamagedStore(
            new StoreId(Ids.uuid(request.getStore())),
            Optional.of(request.getChunkserverId()).filter(id -> id != 0).map(ChunkserverId::new),
            seen(request.getSeen()),
            request.getDamage()));
  }

  private static StoreStart start(long generation, long id) {
    return new StoreStart(new StoreGeneration(generation), id);
  }

  private static SeenRecord seen(Seen seen) {
    return SeenRecord.newBuilder()
        .setMdsTerm(seen.term().value())
        .setMetastoreRevision(seen.metastoreRevision())
        .setHighestId(seen.highestId())
        .setHighestAttachmentId(seen.highestAttachment().value())
        .setCopyRevision(seen.copyRevision())
        .build();
  }

  private static Seen seen(SeenRecord record) {
    return new Seen(
        new MdsTerm(record.getMdsTerm()),
        record.getMetastoreRevision(),
        record.getHighestId(),
        new AttachmentId(record.getHighestAttachmentId()),
        record.getCopyRevision());
  }

  private static CapacityRecord capacity(Capacity capacity) {
    CapacityRecord.Builder record =
        CapacityRecord.newBuilder()
            .setSlots(capacity.slots())
            .setSlotsUsed(capacity.slotsUsed())
            .setLogBytes(capacity.logBytes())
            .setLogBytesUsed(capacity.logBytesUsed())
            .setExtentSlots(capacity.extentSlots())
            .setExtentSlotsLeft(capacity.extentSlotsLeft())
            .setLayerBytesLeft(capacity.layerBytesLeft());
    if (capacity.format() != ClusterFormat.FIRST) {
      record.setFormat(capacity.format());
    }
    return record.build();
  }

  private static Capacity capacity(CapacityRecord record) {
    return new Capacity(
        record.getSlots(),
        record.getSlotsUsed(),
        record.getLogBytes(),
        record.getLogBytesUsed(),
        record.hasFormat() ? record.getFormat() : ClusterFormat.FIRST,
        record.getExtentSlots(),
        record.getExtentSlotsLeft(),
        record.getLayerBytesLeft());
  }

  public static HeartbeatRequest report(ChunkserverReport report) {
    return HeartbeatRequest.newBuilder()
        .setReplica(PlaceMessages.replica(report.replica()))
        .setStoreGeneration(report.start().generation().value())
        .setStartId(report.start().id())
        .setSeen(seen(report.seen()))
        .setCapacity(capacity(report.capacity()))
        .setDiskFailure(report.diskFailure().orElse(""))
        .addAllCopysets(report.copysets().stream().map(ChunkserverMessages::copyset).toList())
        .addAllOutOfService(
            report.outOfService().stream().map(ChunkserverMessages::outOfService).toList())
        .setRebuiltBytes(report.rebuiltBytes())
        .setWriteLatencyNanos(report.writeLatency().toNanos())
        .setHost(report.host().orElse(""))
        .build();
  }

  public static ChunkserverReport report(HeartbeatRequest request) {
    return checked(() ->
        new ChunkserverReport(
            PlaceMessages.replica(request.getReplica()),
            start(request.getStoreGeneration(), request.getStartId()),
            seen(request.getSeen()),
            capacity(request.getCapacity()),
            Optional.of(request.getDiskFailure()).filter(text -> !text.isEmpty()),
            request.getCopysetsList().stream().map(ChunkserverMessages::copyset).toList(),
            request.getOutOfServiceList().stream()
                .map(record ->
                    new OutOfService(
                        PlaceMessages.copyset(record.getCopyset()),
                        record.getWhy(),
                        record.getNeedsMove()))
                .toList(),
            request.getRebuiltBytes(),
            Duration.ofNanos(request.getWriteLatencyNanos()),
            Optional.of(request.getHost()).filter(name -> !name.isEmpty())));
  }

  private static OutOfServiceRecord outOfService(OutOfService replica) {
    return OutOfServiceRecord.newBuilder()
        .setCopyset(PlaceMessages.copyset(replica.copyset()))
        .setWhy(replica.why())
        .setNeedsMove(replica.needsMove())
        .build();
  }

  private static CopysetReportRecord copyset(CopysetReport report) {
    return CopysetReportRecord.newBuilder()
        .setCopyset(PlaceMessages.copyset(report.copyset()))
        .setLeading(report.leading())
        .setTerm(report.term())
        .setDurableIndex(report.durableIndex())
        .setAppliedIndex(report.appliedIndex())
        .setMembership(PlaceMessages.members(report.membership()))
        .addAllLagging(report.lagging().stream().map(PlaceMessages::replica).toList())
        .setDamagedBlocks(report.damagedBlocks())
        .setInstalling(report.installing())
        .addAllCaughtUp(report.caughtUp().stream().map(PlaceMessages::replica).toList())
        .setEndTerm(report.end().term())
        .setEndIndex(report.end().index())
        .setExtentSlots(report.extentSlots())
        .setLayerPercent(report.layerPercent())
        .setLayerBytes(report.layerBytes())
        .build();
  }

  private static CopysetReport copyset(CopysetReportRecord record) {
    return new CopysetReport(
        PlaceMessages.copyset(record.getCopyset()),
        record.getLeading(),
        record.getTerm(),
        record.getDurableIndex(),
        record.getAppliedIndex(),
        PlaceMessages.members(record.getMembership()),
        PlaceMessages.replicas(record.getLaggingList()),
        record.getDamagedBlocks(),
        record.getInstalling(),
        PlaceMessages.replicas(record.getCaughtUpList()),
        new LogPosition(record.getEndTerm(), record.getEndIndex()),
        record.getExtentSlots(),
        record.getLayerPercent(),
        record.getLayerBytes());
  }

  public static HeartbeatAnswer answer(HeartbeatReply reply) {
    HeartbeatAnswer.Builder answer =
        HeartbeatAnswer.newBuilder()
            .setAuthority(authority(reply.authority()))
            .setCaughtUp(reply.caughtUp())
            .setRebuildBytesPerSecond(reply.rebuildBytesPerSecond());
    new TreeMap<>(reply.founding())
        .forEach((copyset, membership) ->
            answer.addFounding(
                HeartbeatAnswer.Founding.newBuilder()
                    .setCopyset(PlaceMessages.copyset(copyset))
                    .setMembership(PlaceMessages.members(membership))));
    reply.placements().forEach(place -> answer.addPlacements(PlaceMessages.placement(place)));
    new TreeMap<>(reply.successors())
        .forEach((copyset, successor) ->
            answer.addSuccessions(
                HeartbeatAnswer.Succession.newBuilder()
                    .setCopyset(PlaceMessages.copyset(copyset))
                    .setSuccessor(PlaceMessages.replica(successor))));
    if (reply.format() != ClusterFormat.FIRST) {
      answer.setFormat(reply.format());
    }
    new TreeMap<>(reply.spareSlots())
        .forEach((copyset, slots) ->
            answer.addSpareSlots(
                HeartbeatAnswer.SpareSlots.newBuilder()
                    .setCopyset(PlaceMessages.copyset(copyset))
                    .setSlots(slots)));
    new TreeMap<>(reply.metadataReserves())
        .forEach((copyset, reserve) ->
            answer.addMetadataReserves(
                HeartbeatAnswer.MetadataReserve.newBuilder()
                    .setCopyset(PlaceMessages.copyset(copyset))
                    .addAllVolumes(
                        reserve.volumes().stream().map(VolumeId::value).sorted().toList())
                    .setSlots(reserve.spareSlots())));
    return answer.build();
  }

  public static HeartbeatReply answer(HeartbeatAnswer answer) {
    Map<CopysetKey, Membership> founding = new TreeMap<>();
    answer
        .getFoundingList()
        .forEach(f ->
            founding.put(
                PlaceMessages.copyset(f.getCopyset()), PlaceMessages.members(f.getMembership())));
    Map<CopysetKey, ReplicaId> successors = new TreeMap<>();
    answer
        .getSuccessionsList()
        .forEach(s ->
            successors.put(
                PlaceMessages.copyset(s.getCopyset()), PlaceMessages.replica(s.getSuccessor())));
    Map<CopysetKey, Integer> spareSlots = new TreeMap<>();
    answer
        .getSpareSlotsList()
        .forEach(
            spare -> spareSlots.put(PlaceMessages.copyset(spare.getCopyset()), spare.getSlots()));
    Map<CopysetKey, MetadataReserve> reserves = new TreeMap<>();
    for (HeartbeatAnswer.MetadataReserve one : answer.getMetadataReservesList()) {
      reserves.put(
          PlaceMessages.copyset(one.getCopyset()),
          new MetadataReserve(
              one.getVolumesList().stream().map(Ids::volume).collect(Collectors.toSet()),
              one.getSlots()));
    }
    return new HeartbeatReply(
        authority(answer.getAuthority()),
        founding,
        answer.getPlacementsList().stream().map(PlaceMessages::placement).toList(),
        successors,
        answer.getCaughtUp(),
        answer.hasFormat() ? answer.getFormat() : ClusterFormat.FIRST,
        spareSlots,
        answer.getRebuildBytesPerSecond(),
        reserves);
  }

  public static AuthorityRecord authority(Authority authority) {
    return AuthorityRecord.newBuilder()
        .setMdsTerm(authority.term().value())
        .setMetastoreRevision(authority.metastoreRevision())
        .setHighestId(authority.highestId())
        .build();
  }

  public static Authority authority(AuthorityRecord record) {
    return checked(() ->
        new Authority(
            new MdsTerm(record.getMdsTerm()),
            record.getMetastoreRevision(),
            record.getHighestId()));
  }

  public static GrantRequest.Builder grant(Grant grant) {
    GrantRequest.Builder request =
        GrantRequest.newBuilder()
            .setVolumeId(grant.volume().value())
            .setRevision(grant.revision())
            .addAllAdmitted(grant.admitted().stream().sorted().map(AttachmentId::value).toList())
            .setShared(grant.shared())
            .setWrappedKey(KeyMessages.wrappedKeyField(grant.key()));
    grant.lineage().map(LineageMessages::lineage).ifPresent(request::setLineage);
    return request;
  }

  public static Grant grant(GrantRequest request) {
    return checked(() -> {
      Set<AttachmentId> admitted = new TreeSet<>();
      request.getAdmittedList().forEach(id -> admitted.add(new AttachmentId(id)));
      return new Grant(
          new VolumeId(request.getVolumeId()),
          request.getRevision(),
          admitted,
          request.getShared(),
          request.hasLineage()
              ? Optional.of(LineageMessages.lineage(request.getLineage()))
              : Optional.empty(),
          KeyMessages.wrappedKey(request.getWrappedKey()));
    });
  }

  public static ContentsRecord contents(CopysetContents contents) {
    ContentsRecord.Builder record =
        ContentsRecord.newBuilder().setForgotDeleted(contents.forgotDeleted());
    if (contents.format() != ClusterFormat.FIRST) {
      record.setFormat(contents.format());
    }
    for (CopysetContents.Admission admission : contents.admissions()) {
      record.addAdmissions(
          ContentsRecord.Admission.newBuilder()
              .setVolumeId(admission.volume().value())
              .setShared(admission.shared())
              .setWrappedKey(KeyMessages.wrappedKeyField(admission.key()))
              .addAllAdmitted(
                  admission.admitted().stream().map(AttachmentId::value).sorted().toList()));
    }
    return record
        .addAllChunks(contents.chunks().stream().map(ChunkserverMessages::chunk).toList())
        .addAllLineages(contents.lineages().stream().map(LineageMessages::lineage).toList())
        .addAllDeletedVolumeIds(contents.deleted().stream().map(VolumeId::value).sorted().toList())
        .build();
  }

  public static CopysetContents contents(ContentsRecord record) {
    return Ids.checked(() ->
        new CopysetContents(
            record.getAdmissionsList().stream()
                .map(admission ->
                    new CopysetContents.Admission(
                        new VolumeId(admission.getVolumeId()),
                        admission.getShared(),
                        admission.getAdmittedList().stream()
                            .map(AttachmentId::new)
                            .collect(Collectors.toSet()),
                        KeyMessages.wrappedKey(admission.getWrappedKey())))
                .toList(),
            record.getChunksList().stream().map(ChunkserverMessages::chunk).toList(),
            record.getDeletedVolumeIdsList().stream()
                .map(VolumeId::new)
                .collect(Collectors.toSet()),
            record.getForgotDeleted(),
            record.getLineagesList().stream().map(LineageMessages::lineage).toList(),
            Math.max(ClusterFormat.FIRST, record.getFormat())));
  }

  static ContentsRecord.Chunk chunk(ChunkAddress chunk) {
    return ContentsRecord.Chunk.newBuilder()
        .setVolumeId(chunk.volume().value())
        .setIndex(chunk.index())
        .setChunkId(chunk.chunk().value())
        .build();
  }

  static ChunkAddress chunk(ContentsRecord.Chunk chunk) {
    return new ChunkAddress(
        new VolumeId(chunk.getVolumeId()), chunk.getIndex(), new ChunkId(chunk.getChunkId()));
  }

  public static MetadataCopyPiece copyPiece(CopyPiece piece) {
    return MetadataCopyPiece.newBuilder()
        .setRevision(piece.header().revision())
        .setTotalBytes(piece.header().bytes())
        .setChecksum(piece.header().checksum())
        .setIndex(piece.index())
        .setData(ByteString.copyFrom(piece.data().view()))
        .build();
  }

  public static CopyPiece copyPiece(MetadataCopyPiece piece) {
    try {
      return new CopyPiece(
          new CopyHeader(piece.getRevision(), piece.getTotalBytes(), piece.getChecksum()),
          piece.getIndex(),
          Bytes.copyOf(piece.getData().asReadOnlyByteBuffer()));
    } catch (IllegalArgumentException invalid) {
      throw new BadMessage(String.valueOf(invalid.getMessage()));
    }
  }
}
