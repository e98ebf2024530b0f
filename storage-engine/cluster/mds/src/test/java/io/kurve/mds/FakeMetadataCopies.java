package io.kurve.mds;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskCopies.CopyPiece;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** The copies of the metadata that the fake disks keep. */
final class FakeMetadataCopies {
  final Map<StoreId, List<CopyPiece>> stored = new TreeMap<>();
  final Map<StoreId, ErrorCode> failing = new TreeMap<>();
  int written;
  private final Map<StoreId, List<CopyPiece>> receiving = new TreeMap<>();

  void write(StoreId store, CopyPiece piece) {
    requireWorking(store);
    List<CopyPiece> pieces = receiving.computeIfAbsent(store, _ -> new ArrayList<>());
    if (piece.index() == 0) {
      pieces.clear();
    }
    pieces.add(piece);
    if (piece.isLast()) {
      stored.put(store, List.copyOf(pieces));
      written++;
    }
  }

  CopyPiece read(StoreId store, int index) {
    requireWorking(store);
    return Objects.requireNonNull(stored.get(store)).get(index);
  }

  long revisionOn(StoreId store) {
    List<CopyPiece> pieces = stored.get(store);
    return pieces == null ? 0 : pieces.getFirst().header().revision();
  }

  private void requireWorking(StoreId store) {
    ErrorCode code = failing.get(store);
    if (code != null) {
      throw new KurveException(code, "the disk fails", "");
    }
  }
}
