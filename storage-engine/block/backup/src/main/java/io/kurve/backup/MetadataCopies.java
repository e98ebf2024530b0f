package io.kurve.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.unit.ByteSize;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Exports of one cluster's metadata: {@code metadata/CLUSTER/ID}. */
public final class MetadataCopies {
  private static final int MAX_BYTES = 1 << 30;
  private static final int HEAP_PER_BYTE = 5;
  private static final Pattern ID = Pattern.compile(BackupId.PATTERN);

  /** A copy and the key of its object. */
  public record Copy(BackupId id, String key) {}

  private final Repository repository;
  private final ClusterId cluster;
  private final String folder;

  public MetadataCopies(Repository repository, ClusterId cluster) {
    this.repository = repository;
    this.cluster = cluster;
    this.folder = repository.key("metadata/" + cluster + "/");
  }

  /** Refuses an export that could not be built and read back in memory, before it is built. */
  public static void requireFits(long exportBytes, long heapBytes) {
    String export = "the metadata takes " + new ByteSize(exportBytes).toHuman();
    String toFile = "export it to a file with `kurve metadata export FILE`";
    if (exportBytes > MAX_BYTES) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          export + ", but a copy in a bucket holds at most " + new ByteSize(MAX_BYTES).toHuman(),
          toFile);
    }
    long needed = exportBytes * HEAP_PER_BYTE;
    if (needed > heapBytes) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          "%s, and a copy in a bucket needs %d times as much heap, but the heap is %s"
              .formatted(export, HEAP_PER_BYTE, new ByteSize(heapBytes).toHuman()),
          toFile + ", or " + raiseHeap(needed));
    }
  }

  /** Stores the export, reads it back, and only then deletes all but the newest copies. */
  public Copy add(byte[] export, Optional<EncryptionKey> key, int keep) {
    if (keep < 1) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "at least one copy of the metadata must be kept",
          "give a --keep of 1 or more");
    }
    List<BackupId> earlier = ids();
    Copy copy = copy(repository.newId(earlier.stream()));
    Encoder out = new Encoder(ObjectKind.METADATA);
    out.optional(key.map(EncryptionKey::id), out::hex)
        .int32(export.length)
        .bytes(new Payload(key).pack(copy.id(), 0, export));
    repository.put(copy.key(), out.toBytesWithHash());
    var _ = read(copy, key, (long) export.length * HEAP_PER_BYTE);
    earlier.reversed().stream().skip(keep - 1L).forEach(old -> repository.delete(copy(old).key()));
    return copy;
  }

  /**
   * @param id empty: the newest copy
   */
  public Copy find(Optional<BackupId> id) {
    List<BackupId> ids = ids();
    if (ids.isEmpty()) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "the bucket has no metadata of cluster " + cluster,
          "check the URL and the cluster's id");
    }
    BackupId wanted = id.orElse(ids.getLast());
    if (!ids.contains(wanted)) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "the bucket has no copy " + wanted + " of the metadata of cluster " + cluster,
          chooseFrom(ids));
    }
    return copy(wanted);
  }

  /**
   * @throws KurveException NO_SPACE if the heap cannot hold the copy and the records in it
   */
  public byte[] read(Copy copy, Optional<EncryptionKey> given, long heapBytes) {
    try {
      return decode(copy, repository.get(copy.key(), MAX_BYTES), given, heapBytes);
    } catch (KurveException failure) {
      if (failure.code() != ErrorCode.BAD_STORE) {
        throw failure;
      }
      throw new KurveException(ErrorCode.BAD_STORE, failure.text(), chooseFrom(ids()), failure);
    }
  }

  static byte[] decode(Copy copy, byte[] object, Optional<EncryptionKey> given, long heapBytes) {
    Decoder in = Decoder.withHash(copy.key(), object, ObjectKind.METADATA);
    Optional<String> keyId = in.optional(() -> in.hex(EncryptionKey.ID_BYTES));
    Optional<EncryptionKey> key = EncryptionKey.fitted(given, keyId);
    EncryptionKey.require("object " + copy.key(), keyId, key);
    int length = in.int32();
    in.require(length <= MAX_BYTES, "claims more metadata than a copy can hold");
    if (length > heapBytes / 2) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          "object %s claims %s of metadata, but the heap is %s"
              .formatted(
                  copy.key(), new ByteSize(length).toHuman(), new ByteSize(heapBytes).toHuman()),
          "import another copy with --id, or " + raiseHeap((long) length * HEAP_PER_BYTE));
    }
    return new Payload(key).unpack(copy.key(), copy.id(), 0, in.rest(), length);
  }

  private static String raiseHeap(long neededBytes) {
    return "set JDK_JAVA_OPTIONS=-Xmx%dg (in a pod: KURVE_JAVA_FLAGS)"
        .formatted(Math.ceilDiv(neededBytes, 1L << 30) + 1);
  }

  private static String chooseFrom(List<BackupId> ids) {
    return "import another copy with --id; oldest first, the bucket has " + ids;
  }

  private List<BackupId> ids() {
    return repository.list(folder).stream()
        .map(key -> key.substring(folder.length()))
        .filter(ID.asMatchPredicate())
        .map(BackupId::new)
        .toList();
  }

  private Copy copy(BackupId id) {
    return new Copy(id, folder + id);
  }
}
