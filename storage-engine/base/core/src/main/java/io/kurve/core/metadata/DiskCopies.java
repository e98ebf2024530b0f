package io.kurve.core.metadata;

import io.kurve.core.id.CopysetId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.unit.Geometry;
import java.util.List;
import java.util.OptionalLong;
import java.util.zip.CRC32;

/** The copies of the metadata that disks keep, from which a lost metadata store is recovered. */
public final class DiskCopies {
  /** Fits into one command, and divides a slot. */
  public static final int PIECE_BYTES = 512 << 10;

  private static final int MAX_BYTES = 1 << 30;

  private DiskCopies() {}

  /**
   * Identifies one copy.
   *
   * @param revision the copy has every change up to this revision of the metadata store
   * @param checksum CRC32 of the content. The content ends with its own CRC32C, so this checksum
   *     uses another polynomial
   */
  public record CopyHeader(long revision, int bytes, int checksum) {
    public CopyHeader {
      if (revision < 1 || bytes < 1 || bytes > MAX_BYTES) {
        throw new IllegalArgumentException(
            "no metadata copy has revision %d and %d bytes".formatted(revision, bytes));
      }
    }

    public static CopyHeader of(long revision, List<Bytes> pieces) {
      CRC32 checksum = new CRC32();
      pieces.forEach(piece -> checksum.update(piece.view()));
      return new CopyHeader(
          revision, pieces.stream().mapToInt(Bytes::size).sum(), (int) checksum.getValue());
    }

    public boolean describes(List<Bytes> pieces) {
      return equals(of(revision, pieces));
    }

    public int pieces() {
      return Math.ceilDiv(bytes, PIECE_BYTES);
    }

    public int bytesOfPiece(int index) {
      return Math.min(PIECE_BYTES, bytes - index * PIECE_BYTES);
    }
  }

  public record CopyPiece(CopyHeader header, int index, Bytes data) {
    public CopyPiece {
      if (index < 0 || index >= header.pieces() || data.size() != header.bytesOfPiece(index)) {
        throw new IllegalArgumentException(
            "%s has no piece %d of %s".formatted(header, index, data));
      }
    }

    public boolean isLast() {
      return index == header.pieces() - 1;
    }
  }

  /**
   * @param disks how many of the disks that should keep a copy have one
   * @param current whether all of those disks have every change that calls for a new copy
   * @param claims how many PersistentVolumeClaims a current copy knows
   */
  public record CopyStatus(int disks, boolean current, int claims) {
    public static final CopyStatus NONE = new CopyStatus(0, false, 0);
  }

  /** A disk that a recovery from a copy waits for. */
  public record ExpectedDisk(ReplicaId replica, String name, DiskLabels labels) {}

  /**
   * What a recovery from a copy needs with the disks that are present.
   *
   * @param lost the MDS's values of {@code --lost} for the missing disks
   * @param acceptLossFor the MDS's value of {@code --accept-loss-for}, if data may be lost
   * @param withoutMajority the copysets that must continue from a minority of their replicas
   */
  public record RecoveryNeeds(
      List<ExpectedDisk> expected,
      List<String> lost,
      OptionalLong acceptLossFor,
      List<CopysetId> withoutMajority) {}

  /** Half of a disk's reserve, because the old copy stays until the new copy is complete. */
  public static int maxBytes(int slots) {
    return (int)
        Math.min(MAX_BYTES, (long) (PoolCapacity.reserve(slots) / 2) * Geometry.CHUNK_BYTES);
  }
}
