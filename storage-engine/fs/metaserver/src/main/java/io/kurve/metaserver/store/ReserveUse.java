package io.kurve.metaserver.store;

/** How much of a full store's reserve a transaction may use. */
public enum ReserveUse {
  NONE,
  FOR_WRITES,
  ALL
}
