package io.kurve.metaserver.server;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.metaserver.tree.TreeStore;
import io.kurve.metaserver.volume.LoopVolume;
import io.kurve.protocol.convert.FileSystemMessages;
import io.kurve.protocol.v1.SharedFileSystemRecord;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The copy of a file system's record in its superblocks, for an MDS that has lost the record. */
public final class RecordCopy {
  /** A superblock has limited space. */
  private static final int MAX_FORMER_IDS = 128;

  private RecordCopy() {}

  /** Without what changes from one assignment to the next. */
  static byte[] of(SharedFileSystem record) {
    SharedFileSystemRecord.Builder copy =
        FileSystemMessages.fileSystem(record).toBuilder()
            .clearMetaserver()
            .clearReport()
            .clearWrappedKey();
    List<Long> former = record.ancestry().formerIds();
    if (former.size() > MAX_FORMER_IDS) {
      copy.setAncestry(
          copy.getAncestry().toBuilder()
              .clearFormerIds()
              .addFormerIds(record.firstId())
              .addAllFormerIds(former.subList(former.size() - MAX_FORMER_IDS + 1, former.size())));
    }
    return copy.build().toByteArray();
  }

  /** Writes nothing. INVALID_ARGUMENT unless this is the metadata volume that the copy names. */
  public static CompletionStage<SharedFileSystem> read(BlockVolume volume) {
    return TreeStore.readRecord(Runnable::run, volume)
        .exceptionallyCompose(failure ->
            CompletableFuture.failedStage(
                LoopVolume.cause(failure) instanceof KurveException known
                        && known.code() == ErrorCode.BAD_STORE
                    ? noMetadata(volume, "it has no superblock that this release can read")
                    : failure))
        .thenApply(stored -> {
          SharedFileSystem copy =
              parse(volume, stored.orElseThrow(() -> noMetadata(volume, "it begins with zeros")));
          if (!copy.metadataVolume().id().equals(volume.volume().id())) {
            throw noMetadata(
                volume, "it is a copy of volume " + copy.metadataVolume().id().value());
          }
          return copy;
        });
  }

  private static SharedFileSystem parse(BlockVolume volume, byte[] stored) {
    try {
      return FileSystemMessages.fileSystem(SharedFileSystemRecord.parseFrom(stored));
    } catch (InvalidProtocolBufferException unreadable) {
      throw noMetadata(volume, "its record is unreadable: " + unreadable.getMessage());
    }
  }

  private static KurveException noMetadata(BlockVolume volume, String why) {
    return new KurveException(
        ErrorCode.INVALID_ARGUMENT,
        "volume " + volume.volume().name() + " is not a file system's metadata volume: " + why,
        "name another of the volumes that `kurve recover` has found");
  }
}
