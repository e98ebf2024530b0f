package io.kurve.mds.snapshot;

import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.SegmentMap;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Volume;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.CloneRecord;
import io.kurve.mds.volume.SnapshotRecord;
import io.kurve.mds.volume.SnapshotTable;
import io.kurve.mds.volume.VolumeRecord;
import io.kurve.mds.volume.VolumeRules;
import io.kurve.mds.volume.VolumeTable;
import io.kurve.mds.volume.Volumes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The hidden volumes through which snapshots are read, and their expiry. */
final class Readers {
  private static final Logger LOG = LoggerFactory.getLogger(Readers.class);

  private final LeaderContext context;
  private final SnapshotTable snapshotTable;
  private final VolumeTable volumeTable;
  private final Catalog catalog;
  private final Turns turns;
  private final CloneBuilder builder;
  private final Volumes volumes;

  /** In memory only: a new leader gives each reader its full time again. */
  private final Map<VolumeId, Long> lastUsedNanos = new TreeMap<>();

  private final Set<VolumeId> expiring = new TreeSet<>();

  Readers(
      LeaderContext context, Catalog catalog, Turns turns, CloneBuilder builder, Volumes volumes) {
    this.context = context;
    this.snapshotTable = context.table(SnapshotTable.class);
    this.volumeTable = context.table(VolumeTable.class);
    this.catalog = catalog;
    this.turns = turns;
    this.builder = builder;
    this.volumes = volumes;
  }

  CompletionStage<Volume> create(String requestId, SnapshotId snapshot) {
    return unlessCreated(
        requestId,
        snapshot,
        () ->
            turns.run(
                List.of(catalog.byId(snapshot).volume()),
                () ->
                    unlessCreated(
                        requestId,
                        snapshot,
                        () -> builder.build(new ReaderPlan(requestId, snapshot)))));
  }

  /** The request id of a reader that was deleted creates a new reader. */
  private CompletionStage<Volume> unlessCreated(
      String requestId, SnapshotId snapshot, Supplier<CompletionStage<Volume>> create) {
    return context
        .gate()
        .read(() -> {
          catalog.requireFormat();
          return readers()
              .filter(reader -> reader.requestId().equals(requestId))
              .findFirst()
              .map(reader -> reuse(reader, snapshot));
        })
        .thenCompose(made -> made.map(CompletableFuture::completedStage).orElseGet(create));
  }

  private Volume reuse(VolumeRecord reader, SnapshotId snapshot) {
    SnapshotRecord origin =
        snapshotTable.originOf(snapshotTable.asClone(reader.id()).orElseThrow());
    if (!origin.id().equals(snapshot)) {
      throw VolumeRules.requestIdReused(reader);
    }
    catalog.requireReadable(origin);
    lastUsedNanos.put(reader.id(), context.loop().nanoTime());
    return volumeTable.describe(reader);
  }

  private Stream<VolumeRecord> readers() {
    return snapshotTable.clones().stream()
        .filter(clone -> clone.phase() != CloneRecord.Phase.MAPPING)
        .flatMap(clone -> volumeTable.volume(clone.volume()).stream())
        .filter(volume -> volume.isReader() && volume.state() == Volume.State.ACTIVE);
  }

  /** Deletes the readers that have been idle for {@link Snapshots#READER_IDLE_LIMIT}. */
  void expire() {
    long now = context.loop().nanoTime();
    List<VolumeRecord> readers = readers().toList();
    lastUsedNanos
        .keySet()
        .retainAll(readers.stream().map(VolumeRecord::id).collect(Collectors.toSet()));
    for (VolumeRecord reader : readers) {
      List<Attachment> attachments = volumes.use(reader).attachments();
      if (attachments.stream()
          .anyMatch(attachment -> attachment.state() == Attachment.State.OPEN)) {
        lastUsedNanos.put(reader.id(), now);
      }
      long idleNanos = now - lastUsedNanos.computeIfAbsent(reader.id(), _ -> now);
      if (idleNanos >= Snapshots.READER_IDLE_LIMIT.toNanos() && expiring.add(reader.id())) {
        delete(reader, attachments);
      }
    }
  }

  private void delete(VolumeRecord reader, List<Attachment> attachments) {
    context.background(
        CopysetCalls.all(
                attachments.stream()
                    .map(attachment -> volumes.fence(attachment.id()).thenApply(_ -> true)))
            .thenCompose(_ -> volumes.delete(reader.id(), Optional.empty()))
            .whenComplete((_, failure) -> {
              expiring.remove(reader.id());
              if (failure == null) {
                LOG.info("deleted the idle snapshot reader {}", reader.name());
              } else {
                lastUsedNanos.remove(reader.id());
                LOG.warn(
                    "the idle snapshot reader {} stays for now: {}",
                    reader.name(),
                    LeaderContext.cause(failure).getMessage());
              }
            }));
  }

  private final class ReaderPlan implements CloneBuilder.Plan {
    private final String requestId;
    private final SnapshotId snapshot;

    ReaderPlan(String requestId, SnapshotId snapshot) {
      this.requestId = requestId;
      this.snapshot = snapshot;
    }

    @Override
    public String subject() {
      return "the reader of " + snapshot;
    }

    @Override
    public SnapshotRecord origin() {
      return catalog.byId(snapshot);
    }

    @Override
    public VolumeRecord begin(VolumeId id, SnapshotRecord origin) {
      return VolumeRecord.reader(id, origin.content(), volumeTable.poolOf(origin), context.now());
    }

    @Override
    public boolean needsSpace(SegmentMap segment) {
      return false;
    }

    @Override
    public List<Change> finish(VolumeRecord volume, SnapshotRecord origin) {
      return List.of(new Change.Put(volume.named(volume.name(), requestId)));
    }
  }
}
