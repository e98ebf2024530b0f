package io.kurve.csi.call;

import io.grpc.Status;
import io.kurve.csi.v1.VolumeCapability;
import io.kurve.csi.v1.VolumeCapability.AccessMode.Mode;
import java.util.List;
import java.util.Locale;

/**
 * How a volume is to be used: a capability that this driver can serve.
 *
 * @param fileSystem empty for a raw device, and for "whichever it has"
 */
public record Use(boolean block, String fileSystem, List<String> mountOptions, Mode mode) {

  public static final String EXT4 = "ext4";
  public static final String XFS = "xfs";
  public static final String KURVEFS = "kurvefs";

  public Use {
    fileSystem = fileSystem.toLowerCase(Locale.ROOT);
    mountOptions = List.copyOf(mountOptions);
  }

  /**
   * @throws CsiException INVALID_ARGUMENT
   */
  public static Use of(VolumeCapability capability) {
    return of(capability, Status.Code.INVALID_ARGUMENT);
  }

  /**
   * @throws CsiException INVALID_ARGUMENT when there is none, else the code for what is not served
   */
  public static Use of(VolumeCapability capability, Status.Code unserved) {
    Use use = read(capability, unserved);
    use.requireServedFileSystem(unserved);
    if (use.manyWriters() && !use.block) {
      throw new CsiException(
          unserved,
          "ext4 and xfs are corrupted when several nodes write to them (ReadWriteMany)",
          "use ReadWriteOnce, volumeMode Block, or the StorageClass kurve-shared");
    }
    return use;
  }

  /**
   * Reads the capability of a shared file system.
   *
   * @throws CsiException INVALID_ARGUMENT if there is no capability, and the code {@code unserved}
   *     if the driver does not support it
   */
  public static Use ofShared(VolumeCapability capability, Status.Code unserved) {
    Use use = read(capability, unserved);
    if (use.block) {
      throw new CsiException(
          unserved,
          "a shared file system can't be used as a raw device",
          "use volumeMode Filesystem, or the StorageClass kurve-block");
    }
    if (!List.of("", KURVEFS).contains(use.fileSystem)) {
      throw new CsiException(
          unserved,
          "a shared file system can't be mounted as " + use.fileSystem,
          "use the fstype " + KURVEFS);
    }
    return use;
  }

  private static Use read(VolumeCapability capability, Status.Code unserved) {
    CsiException.require(capability.hasBlock() || capability.hasFileSystem(), "volume capability");
    Use use =
        new Use(
            capability.hasBlock(),
            capability.getFileSystem().getType(),
            capability.getFileSystem().getMountOptionsList(),
            capability.getSharing().getMode());
    return switch (use.mode) {
      case MODE_UNKNOWN, UNRECOGNIZED, MULTI_NODE_SINGLE_WRITER ->
          throw new CsiException(
              unserved,
              "the access mode " + use.mode + " is not supported",
              "use ReadWriteOnce, ReadWriteOncePod, ReadOnlyMany or ReadWriteMany");
      case MULTI_NODE_MULTI_WRITER,
          SINGLE_NODE_WRITER,
          SINGLE_NODE_READER_ONLY,
          SINGLE_NODE_SINGLE_WRITER,
          SINGLE_NODE_MULTI_WRITER,
          MULTI_NODE_READER_ONLY ->
          use;
    };
  }

  void requireServedFileSystem(Status.Code unserved) {
    if (!List.of("", EXT4, XFS).contains(fileSystem)) {
      throw new CsiException(
          unserved,
          "the file system " + fileSystem + " is not supported",
          "use ext4 or xfs, or kurvefs for a new shared file system");
    }
  }

  /** What a volume without a file system gets. */
  public String newFileSystem() {
    return fileSystem.isEmpty() ? EXT4 : fileSystem;
  }

  public boolean manyNodes() {
    return mode == Mode.MULTI_NODE_READER_ONLY || manyWriters();
  }

  public boolean manyWriters() {
    return mode == Mode.MULTI_NODE_MULTI_WRITER;
  }

  /** Whether several pods of one node may have it. */
  public boolean manyPods() {
    return manyNodes() || mode == Mode.SINGLE_NODE_MULTI_WRITER;
  }

  public boolean readsOnly() {
    return mode == Mode.MULTI_NODE_READER_ONLY || mode == Mode.SINGLE_NODE_READER_ONLY;
  }
}
