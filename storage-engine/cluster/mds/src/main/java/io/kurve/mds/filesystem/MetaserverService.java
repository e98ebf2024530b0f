package io.kurve.mds.filesystem;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.MetaserverRegistry;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import io.kurve.mds.volume.BackingVolumes;
import io.kurve.mds.volume.VolumeRules;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** What metaservers ask of the MDS. */
public final class MetaserverService implements MetaserverRegistry {
  private static final int MAX_REASON_CHARACTERS = 2000;

  private final LeaderContext context;
  private final FileSystemTable table;
  private final BackingVolumes volumes;
  private final Assignments assignments;
  private final FileSystemViews views;

  public MetaserverService(LeaderContext context, FileSystemViews views) {
    this.context = context;
    this.table = context.table(FileSystemTable.class);
    this.volumes = views.volumes();
    this.assignments = views.assignments();
    this.views = views;
  }

  @Override
  public CompletionStage<List<Assignment>> metaserverHeartbeat(Heartbeat heartbeat) {
    String name = heartbeat.metaserver().name();
    VolumeRules.label("a metaserver's name", name);
    heartbeat.host().ifPresent(host -> VolumeRules.label("a metaserver's host", host));
    assignments.metaservers().note(heartbeat);
    return context
        .gate()
        .read(() ->
            table.all().stream()
                .filter(record -> record.needsMetaserver())
                .flatMap(record ->
                    assignments.holder(record).filter(holder -> holder.host().equals(name)).stream()
                        .map(holder ->
                            new Assignment(
                                holder.id(),
                                views.describe(record),
                                new PinOrders(table).orders(record),
                                assignments.mountPauses().number(record.id()))))
                .toList());
  }

  @Override
  public CompletionStage<Void> creationSucceeded(AssignmentId assignment) {
    return advance(assignment, Phase.Creating.class, new Phase.Ready());
  }

  @Override
  public CompletionStage<Void> creationFailed(AssignmentId assignment, String reason) {
    String kept = reason.substring(0, Math.min(reason.length(), MAX_REASON_CHARACTERS));
    return change(
        assignment,
        record -> {
          if (!(record.phase() instanceof Phase.Creating)) {
            return List.of();
          }
          return assignments.isDisposable(record)
              ? List.of(new Change.Put(record.in(new Phase.Destroying(Optional.of(kept)))))
              : assignments.release(record, "its first start has failed: " + kept);
        });
  }

  @Override
  public CompletionStage<Void> prefixEmptied(AssignmentId assignment) {
    return advance(assignment, Phase.Emptying.class, new Phase.Destroying(Optional.empty()));
  }

  @Override
  public CompletionStage<Void> pinOrderDone(AssignmentId assignment, PinOrder order) {
    return change(assignment, record -> new PinOrders(table).confirm(record, order));
  }

  @Override
  public CompletionStage<Void> flattened(AssignmentId assignment) {
    return change(
        assignment,
        record ->
            record.descent().flattening()
                ? List.of(new Change.Put(record.with(record.descent().withoutAncestors())))
                : List.of());
  }

  @Override
  public CompletionStage<Long> growMetadataVolume(AssignmentId assignment, long sizeBytes) {
    return context
        .gate()
        .write(() -> {
          VolumeId volume = assigned(assignment).origin().metadataVolume();
          return new Decision<>(
              volumes.grow(volume, FileSystemSizes.roundUp(sizeBytes)),
              () -> volumes.describe(volume).sizeBytes());
        });
  }

  /** A file system in another phase stays as it is: the call is a repetition, or comes too late. */
  private CompletionStage<Void> advance(
      AssignmentId assignment, Class<? extends Phase> from, Phase to) {
    return change(
        assignment,
        record ->
            from.isInstance(record.phase()) ? List.of(new Change.Put(record.in(to))) : List.of());
  }

  private CompletionStage<Void> change(
      AssignmentId assignment, Function<FileSystemRecord, List<Change>> decide) {
    return context
        .gate()
        .write(() -> new Decision<>(decide.apply(assigned(assignment)), () -> true))
        .thenAccept(_ -> {});
  }

  private FileSystemRecord assigned(AssignmentId assignment) {
    return table
        .byId(assignment.fileSystem())
        .filter(record ->
            assignments.holder(record).filter(one -> one.id() == assignment.epoch()).isPresent())
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.FENCED,
                "assignment %d of file system %d has ended"
                    .formatted(assignment.epoch(), assignment.fileSystem()),
                "no action is needed: the metaserver closes the file system"));
  }
}
