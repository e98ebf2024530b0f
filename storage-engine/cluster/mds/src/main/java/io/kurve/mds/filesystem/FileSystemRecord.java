package io.kurve.mds.filesystem;

import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Ancestry.Ancestor;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.object.Bucket;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.StoredRecord;
import io.kurve.mds.volume.Binned;
import io.kurve.protocol.v1.StoredFileSystem;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A shared file system. Its assignment is not stored here: the assignment is the publication of its
 * volumes.
 */
public record FileSystemRecord(
    long id, Origin origin, String name, long quotaBytes, Phase phase, int format, Descent descent)
    implements StoredRecord {

  static final RecordKind<FileSystemRecord> KIND =
      RecordKind.protobuf(
          18,
          FileSystemRecord.class,
          StoredFileSystem.parser(),
          FileSystemRecord::write,
          FileSystemRecord::read);

  /** What is fixed at creation. */
  public record Origin(
      UUID uuid,
      String requestId,
      Instant created,
      Optional<Bucket> bucket,
      CacheMode cacheMode,
      boolean earlyReplies,
      Optional<Duration> retention,
      VolumeId metadataVolume,
      Optional<VolumeId> dataVolume) {}

  public List<VolumeId> volumes() {
    return Stream.concat(Stream.of(origin.metadataVolume()), origin.dataVolume().stream()).toList();
  }

  public FileSystemRecord in(Phase next) {
    return new FileSystemRecord(id, origin, name, quotaBytes, next, format, descent);
  }

  FileSystemRecord with(String newName, long newQuotaBytes) {
    return new FileSystemRecord(id, origin, newName, newQuotaBytes, phase, format, descent);
  }

  FileSystemRecord with(Descent next) {
    return new FileSystemRecord(id, origin, name, quotaBytes, phase, format, next);
  }

  FileSystemRecord withFormat(int next) {
    return new FileSystemRecord(id, origin, name, quotaBytes, phase, next, descent);
  }

  /**
   * Ends any flattening, so that the metaserver that has served its mounts is fenced (rule F27).
   */
  FileSystemRecord retained(boolean keepObjects) {
    return in(new Phase.Retained(keepObjects)).with(descent.withFlattening(false));
  }

  boolean needsMetaserver() {
    return switch (phase) {
      case Phase.Creating _, Phase.Ready _, Phase.Emptying _ -> true;
      case Phase.Retained _ -> descent.flattening() && !descent.ancestors().isEmpty();
      case Phase.Deleted _, Phase.Destroying _ -> false;
    };
  }

  /** The ids that it has had, oldest first. */
  List<Long> ids() {
    return Stream.concat(descent.replacedIds().stream(), Stream.of(id)).toList();
  }

  /** A new one that was never ready has stored no data, and its bucket may not even exist. */
  FileSystemRecord purging(boolean keepObjects) {
    boolean empty =
        keepObjects
            || origin.bucket().isEmpty()
            || (phase instanceof Phase.Creating && !descent.cloned());
    return in(empty ? new Phase.Destroying(Optional.empty()) : new Phase.Emptying());
  }

  @Override
  public String key() {
    return Keys.of("filesystem", id);
  }

  @Override
  public RecordKind<FileSystemRecord> kind() {
    return KIND;
  }

  private StoredFileSystem write() {
    StoredFileSystem.Builder out =
        StoredFileSystem.newBuilder()
            .setId(id)
            .setUuid(origin.uuid().toString())
            .setRequestId(origin.requestId())
            .setCreatedMillis(origin.created().toEpochMilli())
            .setWriteBack(origin.cacheMode() == CacheMode.BACK)
            .setEarlyReplies(origin.earlyReplies())
            .setMetadataVolume(origin.metadataVolume().value())
            .setName(name)
            .setQuotaBytes(quotaBytes);
    origin.bucket().map(Bucket::url).ifPresent(out::setBucketUrl);
    origin.retention().map(Duration::toMillis).ifPresent(out::setRetentionMillis);
    origin.dataVolume().map(VolumeId::value).ifPresent(out::setDataVolume);
    if (format != SharedFileSystem.FIRST_FORMAT) {
      out.setFormat(format);
    }
    if (!descent.equals(Descent.NONE)) {
      out.setDescent(writeDescent(descent));
    }
    switch (phase) {
      case Phase.Retained(boolean keepObjects) ->
          out.setRetained(StoredFileSystem.Retained.newBuilder().setKeepObjects(keepObjects));
      case Phase.Creating _ -> out.setCreating(StoredFileSystem.Creating.getDefaultInstance());
      case Phase.Ready _ -> out.setReady(StoredFileSystem.Ready.getDefaultInstance());
      case Phase.Deleted(Binned stay) ->
          out.setDeleted(
              StoredFileSystem.Deleted.newBuilder()
                  .setDeletedMillis(stay.deleted().toEpochMilli())
                  .setAtMillis(stay.atMillis())
                  .setRetentionMillis(stay.retention().toMillis()));
      case Phase.Emptying _ -> out.setEmptying(StoredFileSystem.Emptying.getDefaultInstance());
      case Phase.Destroying(Optional<String> failure) -> {
        StoredFileSystem.Destroying.Builder destroying = StoredFileSystem.Destroying.newBuilder();
        failure.ifPresent(destroying::setCreationFailure);
        out.setDestroying(destroying);
      }
    }
    return out.build();
  }

  private static FileSystemRecord read(StoredFileSystem in) {
    Origin origin =
        new Origin(
            UUID.fromString(in.getUuid()),
            in.getRequestId(),
            Instant.ofEpochMilli(in.getCreatedMillis()),
            optional(in.hasBucketUrl(), in.getBucketUrl()).map(FileSystemRecord::bucket),
            in.getWriteBack() ? CacheMode.BACK : CacheMode.THROUGH,
            in.getEarlyReplies(),
            optional(in.hasRetentionMillis(), in.getRetentionMillis()).map(Duration::ofMillis),
            new VolumeId(in.getMetadataVolume()),
            optional(in.hasDataVolume(), in.getDataVolume()).map(VolumeId::new));
    Phase phase =
        switch (in.getPhaseCase()) {
          case CREATING -> new Phase.Creating();
          case READY -> new Phase.Ready();
          case DELETED ->
              new Phase.Deleted(
                  new Binned(
                      Instant.ofEpochMilli(in.getDeleted().getDeletedMillis()),
                      in.getDeleted().getAtMillis(),
                      Duration.ofMillis(in.getDeleted().getRetentionMillis())));
          case RETAINED -> new Phase.Retained(in.getRetained().getKeepObjects());
          case EMPTYING -> new Phase.Emptying();
          case DESTROYING ->
              new Phase.Destroying(
                  optional(
                      in.getDestroying().hasCreationFailure(),
                      in.getDestroying().getCreationFailure()));
          case PHASE_NOT_SET -> throw new IllegalArgumentException("it has no phase");
        };
    return new FileSystemRecord(
        in.getId(),
        origin,
        in.getName(),
        in.getQuotaBytes(),
        phase,
        in.hasFormat() ? in.getFormat() : SharedFileSystem.FIRST_FORMAT,
        readDescent(in.getDescent()));
  }

  private static StoredFileSystem.Descent writeDescent(Descent descent) {
    StoredFileSystem.Descent.Builder out =
        StoredFileSystem.Descent.newBuilder()
            .setCloned(descent.cloned())
            .setFlattening(descent.flattening());
    descent
        .parent()
        .ifPresent(one ->
            out.setParent(
                StoredFileSystem.Parent.newBuilder()
                    .setFileSystem(one.fileSystem())
                    .setSnapshot(one.snapshot())
                    .setName(one.name())));
    for (Ancestor one : descent.ancestors()) {
      out.addAncestors(
          StoredFileSystem.Ancestor.newBuilder()
              .setCluster(one.cluster().toString())
              .setUuid(one.uuid().toString())
              .setPin(one.pin()));
    }
    for (Descent.Replaced one : descent.replaced()) {
      out.addReplaced(
          StoredFileSystem.Replaced.newBuilder()
              .setFileSystem(one.fileSystem())
              .setRequestId(one.requestId()));
    }
    return out.build();
  }

  private static Descent readDescent(StoredFileSystem.Descent in) {
    return new Descent(
        in.getCloned(),
        Optional.of(in.getParent())
            .filter(_ -> in.hasParent())
            .map(one -> new Descent.Parent(one.getFileSystem(), one.getSnapshot(), one.getName())),
        in.getAncestorsList().stream()
            .map(one ->
                new Ancestor(
                    ClusterId.parse(one.getCluster()),
                    UUID.fromString(one.getUuid()),
                    one.getPin()))
            .toList(),
        in.getFlattening(),
        in.getReplacedList().stream()
            .map(one -> new Descent.Replaced(one.getFileSystem(), one.getRequestId()))
            .toList());
  }

  private static Bucket bucket(String url) {
    try {
      return Bucket.parse(url);
    } catch (KurveException invalid) {
      throw new IllegalArgumentException(invalid.text(), invalid);
    }
  }

  private static <T> Optional<T> optional(boolean present, T value) {
    return present ? Optional.of(value) : Optional.empty();
  }
}
