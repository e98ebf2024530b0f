package io.kurve.fsclient.read;

import static io.kurve.fsprotocol.FileLimits.CHUNK_BYTES;

import io.kurve.fsclient.cache.Ledger;
import io.kurve.fsclient.session.FileState;
import io.kurve.fsclient.session.Inodes;
import io.kurve.fsprotocol.v1.ChunkMap;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.ReadMap;
import java.util.Optional;

/** Makes read plans, and fetches the maps that they need. */
final class Planner {
  private final Ledger ledger;
  private final Inodes inodes;

  Planner(Ledger ledger, Inodes inodes) {
    this.ledger = ledger;
    this.inodes = inodes;
  }

  /** Pending slices and the map are taken at one moment, so no commit falls between them. */
  ReadPlan plan(FileState file, long from, long to, Optional<ChunkMap> latest) {
    long chunk = from / CHUNK_BYTES;
    Optional<ChunkMap> fetched = latest;
    while (true) {
      synchronized (ledger) {
        fetched.ifPresent(map -> file.offerMap(chunk, map));
        ReadPlan plan = new ReadPlan(from, Math.min(to, file.placedSize()));
        file.pending.reversed().forEach(plan::offer);
        if (!plan.hasGapBelow(file.committedSize())) {
          return plan;
        }
        Optional<ChunkMap> map = file.map(chunk);
        if (map.isPresent()) {
          plan.offer(map.get());
          return plan;
        }
      }
      fetched = Optional.of(fetchMap(file.inode, chunk));
    }
  }

  ChunkMap fetchMap(long inode, long chunk) {
    ReadMap.Builder map = ReadMap.newBuilder().setInode(inode).setChunk(chunk);
    return inodes.ask(FileRequest.newBuilder().setReadMap(map)).getMap();
  }
}
