package io.kurve.metaserver.store;

/** An entry that shares its arrays with the store. */
public record KeyValue(byte[] key, byte[] value) implements Transaction.Entry {}
