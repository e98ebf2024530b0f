package io.kurve.mds.filesystem;

import io.kurve.core.id.SnapshotId;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.StoredRecord;
import io.kurve.protocol.v1.StoredFileSystemSnapshot;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A snapshot of a shared file system. On volumes it has no pin.
 *
 * <pre>
 *   state   TAKING ------------------cut--> READY ------deleted--> DELETED
 *   pin     REQUESTED --opened--> OPEN --------closed--> CLOSED -----no clone needs it--> NONE
 * </pre>
 *
 * A snapshot that fails goes from TAKING to DELETED. The record goes when its pin is released.
 *
 * @param fileSystem the id that the file system had when the snapshot was taken
 * @param pin as far as the metaserver has confirmed
 */
public record FileSystemSnapshotRecord(
    SnapshotId id, long fileSystem, Request request, State state, Pin pin, Content content)
    implements StoredRecord {

  static final RecordKind<FileSystemSnapshotRecord> KIND =
      RecordKind.protobuf(
          30,
          FileSystemSnapshotRecord.class,
          StoredFileSystemSnapshot.parser(),
          FileSystemSnapshotRecord::write,
          FileSystemSnapshotRecord::read);

  public enum State {
    TAKING,
    READY,
    DELETED
  }

  public enum Pin {
    NONE,
    REQUESTED,
    OPEN,
    CLOSED
  }

  public enum Purpose {
    USER,
    RECOVERY_POINT,
    /** Behind a clone of a file system; deleted as soon as that request has ended. */
    CLONE
  }

  public record Request(String id, String name, Purpose purpose) {}

  /**
   * @param group the id of the group's first block snapshot
   * @param blocks of the metadata volume, then of the data volume; empty unless it can be cloned
   */
  public record Content(
      long quotaBytes, Instant created, Optional<SnapshotId> group, List<SnapshotId> blocks) {
    public Content {
      blocks = List.copyOf(blocks);
    }
  }

  boolean isListed() {
    return state == State.READY && request.purpose() != Purpose.CLONE;
  }

  FileSystemSnapshotRecord in(State next) {
    return new FileSystemSnapshotRecord(id, fileSystem, request, next, pin, content);
  }

  FileSystemSnapshotRecord with(Pin next) {
    return new FileSystemSnapshotRecord(id, fileSystem, request, state, next, content);
  }

  FileSystemSnapshotRecord with(Content next) {
    return new FileSystemSnapshotRecord(id, fileSystem, request, state, pin, next);
  }

  FileSystemSnapshotRecord withoutBlocks() {
    return with(new Content(content.quotaBytes(), content.created(), content.group(), List.of()));
  }

  @Override
  public String key() {
    return Keys.of("filesystem-snapshot", id.value());
  }

  @Override
  public RecordKind<FileSystemSnapshotRecord> kind() {
    return KIND;
  }

  private StoredFileSystemSnapshot write() {
    StoredFileSystemSnapshot.Builder out =
        StoredFileSystemSnapshot.newBuilder()
            .setId(id.value())
            .setFileSystem(fileSystem)
            .setRequestId(request.id())
            .setName(request.name())
            .setPurpose(
                switch (request.purpose()) {
                  case USER -> StoredFileSystemSnapshot.Purpose.USER;
                  case RECOVERY_POINT -> StoredFileSystemSnapshot.Purpose.RECOVERY_POINT;
                  case CLONE -> StoredFileSystemSnapshot.Purpose.CLONE;
                })
            .setState(
                switch (state) {
                  case TAKING -> StoredFileSystemSnapshot.State.TAKING;
                  case READY -> StoredFileSystemSnapshot.State.READY;
                  case DELETED -> StoredFileSystemSnapshot.State.DELETED;
                })
            .setPin(
                switch (pin) {
                  case NONE -> StoredFileSystemSnapshot.Pin.NONE;
                  case REQUESTED -> StoredFileSystemSnapshot.Pin.REQUESTED;
                  case OPEN -> StoredFileSystemSnapshot.Pin.OPEN;
                  case CLOSED -> StoredFileSystemSnapshot.Pin.CLOSED;
                })
            .setQuotaBytes(content.quotaBytes())
            .setCreatedMillis(content.created().toEpochMilli())
            .addAllBlocks(content.blocks().stream().map(SnapshotId::value).toList());
    content.group().map(SnapshotId::value).ifPresent(out::setGroup);
    return out.build();
  }

  private static FileSystemSnapshotRecord read(StoredFileSystemSnapshot in) {
    return new FileSystemSnapshotRecord(
        new SnapshotId(in.getId()),
        in.getFileSystem(),
        new Request(
            in.getRequestId(),
            in.getName(),
            switch (in.getPurpose()) {
              case USER -> Purpose.USER;
              case RECOVERY_POINT -> Purpose.RECOVERY_POINT;
              case CLONE -> Purpose.CLONE;
              case PURPOSE_UNSPECIFIED, UNRECOGNIZED ->
                  throw new IllegalArgumentException("its purpose is unknown");
            }),
        switch (in.getState()) {
          case TAKING -> State.TAKING;
          case READY -> State.READY;
          case DELETED -> State.DELETED;
          case STATE_UNSPECIFIED, UNRECOGNIZED ->
              throw new IllegalArgumentException("its state is unknown");
        },
        switch (in.getPin()) {
          case NONE -> Pin.NONE;
          case REQUESTED -> Pin.REQUESTED;
          case OPEN -> Pin.OPEN;
          case CLOSED -> Pin.CLOSED;
          case PIN_UNSPECIFIED, UNRECOGNIZED ->
              throw new IllegalArgumentException("the state of its pin is unknown");
        },
        new Content(
            in.getQuotaBytes(),
            Instant.ofEpochMilli(in.getCreatedMillis()),
            in.hasGroup() ? Optional.of(new SnapshotId(in.getGroup())) : Optional.empty(),
            in.getBlocksList().stream().map(SnapshotId::new).toList()));
  }
}
