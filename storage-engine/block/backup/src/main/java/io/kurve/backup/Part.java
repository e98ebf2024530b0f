package io.kurve.backup;

/**
 * Refers to a pack or an index.
 *
 * @param hash of the object as it is stored
 */
record Part(Part.Id id, String hash) {
  static final int DIGEST_BYTES = 16;

  /**
   * What encryption binds the content to. An owner writes one object for each kind and first block.
   *
   * @param firstBlock the offset in the volume, in blocks
   * @param digest of a pack's block list; empty for an index
   */
  record Id(ObjectKind kind, long firstBlock, BackupId owner, String digest) {
    static Id ofIndex(Place segment, BackupId owner) {
      return new Id(ObjectKind.INDEX, segment.firstBlock(), owner, "");
    }

    static Id ofPack(Place segment, BlockSpan span, BackupId owner, String digest) {
      return new Id(ObjectKind.PACK, segment.firstBlock() + span.first(), owner, digest);
    }

    Place place() {
      return new Place(0, Math.toIntExact(firstBlock / Place.RANGE_BLOCKS));
    }
  }
}
