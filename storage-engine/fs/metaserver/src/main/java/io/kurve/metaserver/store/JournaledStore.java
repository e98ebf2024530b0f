package io.kurve.metaserver.store;

/** A store that can hand out its tail: the transactions that are applied, but not durable yet. */
public interface JournaledStore extends KeyValueStore {
  /** With a longer tail, no operation is answered early. */
  int MAX_TAIL_BYTES = 256 << 10;

  long durablePosition();

  /** The encoded transaction that leads to a position above the durable one. */
  byte[] tailAt(long position);

  /** Makes the writes of a transaction from a predecessor's tail again. */
  void redo(byte[] encoded, Transaction into);
}
