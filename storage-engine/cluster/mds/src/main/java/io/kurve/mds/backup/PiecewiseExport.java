package io.kurve.mds.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.DiskCopies;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.metastore.Entry;
import io.kurve.core.unit.ByteSize;
import io.kurve.mds.cluster.ClusterRecord;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.RevisionsRecord;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.zip.CRC32C;

/**
 * Encodes a {@link MetadataCopy} while the leader scans its store. Unlike {@link CopyExport}, this
 * holds the content only once, and never keeps the loop from renewing the leader's lease.
 */
final class PiecewiseExport {
  private final LeaderContext context;
  private final long maxBytes;
  private final Deque<ByteBuffer> buffers = new ArrayDeque<>();
  private long bytes;
  private int records;
  private boolean hasCluster;
  private RevisionsRecord revisions = RevisionsRecord.START;

  private PiecewiseExport(LeaderContext context, long maxBytes) {
    this.context = context;
    this.maxBytes = maxBytes;
    // Only the end of the scan tells the head's values.
    append(MetadataCopy.encodeHead(0, Instant.EPOCH, 0));
  }

  /** Ends with pieces that hold at least the image's present revision, or with NO_SPACE. */
  static CompletionStage<List<Bytes>> read(LeaderContext context, long maxBytes) {
    PiecewiseExport export = new PiecewiseExport(context, maxBytes);
    long notBefore =
        context.image().revision() - context.table(ClusterTable.class).revisions().base();
    return CopyExport.scan(context.ports().store(), context.loop(), notBefore, export::add)
        .thenApply(export::finish);
  }

  private void add(Entry entry) {
    StoredRecord record = context.image().codec().decode(entry.key(), entry.value());
    hasCluster |= record instanceof ClusterRecord;
    if (record instanceof RevisionsRecord found) {
      revisions = found;
    }
    append(MetadataCopy.encodeRecord(entry.key(), entry.value()));
    records++;
  }

  private void append(byte[] data) {
    bytes += data.length;
    if (bytes > maxBytes) {
      throw new KurveException(
          ErrorCode.NO_SPACE,
          "the metadata exceeds the limit of " + new ByteSize(maxBytes) + " for a copy",
          "a copy may take a fifth of the MDS's heap and 1/128 of a disk, so raise the heap or add larger disks");
    }
    for (int done = 0; done < data.length; ) {
      if (buffers.isEmpty() || !buffers.getLast().hasRemaining()) {
        buffers.add(ByteBuffer.allocate(DiskCopies.PIECE_BYTES));
      }
      int length = Math.min(data.length - done, buffers.getLast().remaining());
      buffers.getLast().put(data, done, length);
      done += length;
    }
  }

  private List<Bytes> finish(long storeRevision) {
    if (!hasCluster || !revisions.equals(context.table(ClusterTable.class).revisions())) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "the metadata store was emptied or replaced under this MDS",
          "restart the MDS");
    }
    buffers
        .getFirst()
        .put(0, MetadataCopy.encodeHead(revisions.base() + storeRevision, context.now(), records));
    CRC32C checksum = new CRC32C();
    buffers.forEach(buffer -> checksum.update(buffer.duplicate().flip()));
    append(new RecordWriter().i32((int) checksum.getValue()).toBytes());
    List<Bytes> pieces = new ArrayList<>();
    while (!buffers.isEmpty()) {
      pieces.add(Bytes.copyOf(buffers.remove().flip()));
    }
    return pieces;
  }
}
