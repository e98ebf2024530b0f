package io.kurve.metaserver.maintenance;

import com.google.protobuf.ByteString;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.Extent;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.metaserver.records.Block;
import io.kurve.metaserver.records.Blocks;
import io.kurve.metaserver.records.InlineSlices;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Key;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.EntryRecord;
import io.kurve.metaserver.records.v1.SessionRecord;
import io.kurve.metaserver.records.v1.SliceRecord;
import io.kurve.metaserver.volume.Checksums;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** What the check requires of single records, judged within one transaction. */
record Rules(Records records, Consumer<String> problems) {
  private static final int ANCESTORS = 256;

  void inode(Inode inode) {
    String name = "inode " + inode.id();
    require(inode.id() <= records.header().getLastInode(), name + " was never given out");
    require(
        !inode.isOrphan()
            || records.has(Table.ORPHANS.key(inode.record().getOrphanedAt(), inode.id())),
        name + " has no links and is not listed as an orphan");
    if (inode.isDirectory() && !inode.isOrphan()) {
      require(!isOwnAncestor(inode), name + " is its own ancestor");
    }
  }

  private boolean isOwnAncestor(Inode directory) {
    long id = directory.record().getParent();
    for (int depth = 0; depth < ANCESTORS && id != FileLimits.ROOT_INODE; depth++) {
      if (id == directory.id()) {
        return true;
      }
      id = records.inode(id).map(one -> one.record().getParent()).orElse(FileLimits.ROOT_INODE);
    }
    return false;
  }

  void entry(Records.Row row) {
    long parent = row.key().number(0);
    EntryRecord entry = row.as(EntryRecord.parser());
    require(
        listed(parent, entry.getCookie(), entry.getInode())
            .filter(one -> Table.ENTRIES.key(parent).and(one.getName()).equals(row.key()))
            .isPresent(),
        "directory %d does not list a name of inode %d".formatted(parent, entry.getInode()));
  }

  void cookie(Records.Row row) {
    long parent = row.key().number(0);
    EntryRecord entry = row.as(EntryRecord.parser());
    String name = "entry '%s' of directory %d".formatted(entry.getName().toStringUtf8(), parent);
    require(
        records
            .get(Table.ENTRIES.key(parent).and(entry.getName()), EntryRecord.parser())
            .equals(Optional.of(entry.toBuilder().clearName().build())),
        name + " cannot be looked up");
    require(
        records.inode(parent).filter(one -> one.isDirectory() && !one.isOrphan()).isPresent(),
        name + " remains although the directory is gone");
    require(
        records.has(Table.LINKS.key(entry.getInode(), parent, entry.getCookie())),
        name + " has no link record");
    require(
        records
            .inode(entry.getInode())
            .filter(one -> !one.isDirectory() || one.record().getParent() == parent)
            .isPresent(),
        name + " names a missing inode, or a directory with another parent");
  }

  void link(Records.Row row) {
    Key key = row.key();
    require(
        listed(key.number(1), key.number(2), key.number(0)).isPresent(),
        "inode %d has a link that directory %d does not list"
            .formatted(key.number(0), key.number(1)));
  }

  private Optional<EntryRecord> listed(long parent, long cookie, long inode) {
    return records
        .get(Table.COOKIES.key(parent, cookie), EntryRecord.parser())
        .filter(entry -> entry.getInode() == inode);
  }

  void orphan(Records.Row row) {
    long id = row.key().number(1);
    require(
        records.inode(id).filter(Inode::isOrphan).isPresent(),
        "orphan " + id + " is missing or has links");
  }

  /** Empty for the later parts of a split block. */
  static Optional<Block> blockAt(Records records, Records.Row part) {
    return part.key().number(2) == 0
        ? Optional.of(new Blocks(records).at(part.key()))
        : Optional.empty();
  }

  void block(Block block) {
    String name = "block %d of inode %d".formatted(block.index(), block.inode());
    Map<Long, Integer> lengths = new HashMap<>();
    for (Slice slice : block.slices()) {
      long id = slice.getId().getId();
      lengths.put(id, slice.getLength());
      if (InlineSlices.isInline(slice)) {
        require(
            isIntact(block, slice),
            name + " uses inline slice " + id + ", which is damaged or not queued for the store");
      } else {
        require(
            records.has(Table.SLICES.key(id)) && !records.has(Table.DOOMED.key(id)),
            name + " uses slice " + id + ", which is unrecorded or doomed");
      }
    }
    long end = block.start();
    for (Extent extent : block.extents()) {
      require(
          extent.getFileOffset() >= end
              && extent.getSliceOffset() + extent.getLength()
                  <= lengths.getOrDefault(extent.getSlice(), 0),
          name + " has an invalid extent at offset " + extent.getFileOffset());
      end = Block.end(extent);
    }
    long size = records.inode(block.inode()).map(one -> one.attributes().getSize()).orElse(0L);
    require(
        end <= Math.min(size, block.start() + FileLimits.BLOCK_BYTES),
        name + " has data beyond its end or the file's");
    require(
        Blocks.candidateKey(block).map(records::has).orElse(true),
        name + " is not listed for compaction");
  }

  private boolean isIntact(Block block, Slice slice) {
    InlineSlices inline = new InlineSlices(records);
    ByteString content = inline.read(slice.getId());
    return inline.isQueued(block, slice)
        && content.size() == slice.getLength()
        && slice.getChecksumsList().equals(List.of(Checksums.of(content.asReadOnlyByteBuffer())));
  }

  /** The slice that a row of {@link Table#SLICES} stands for. */
  Optional<Slice> slice(Records.Row row) {
    long id = row.key().number(0);
    SliceRecord use = row.as(SliceRecord.parser());
    Optional<Slice> slice =
        new Blocks(records)
            .get(use.getInode(), use.getBlock()).slices().stream()
                .filter(one -> one.getId().getId() == id)
                .findFirst();
    require(
        slice.isPresent(),
        "slice %d is recorded for inode %d, which does not use it".formatted(id, use.getInode()));
    return slice;
  }

  void credit() {
    require(
        records.sessions().stream().mapToLong(SessionRecord::getCreditBytes).sum()
            == records.header().getCreditBytes(),
        "the total credit differs from that of the sessions");
  }

  void require(boolean condition, String problem) {
    if (!condition) {
      problems.accept(problem);
    }
  }
}
