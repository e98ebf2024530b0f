package io.kurve.metastore.etcd;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.OptionsUtil;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.metastore.Entry;
import io.kurve.core.metastore.MetaStore.Change;
import io.kurve.core.metastore.Transaction;
import io.kurve.core.metastore.Transaction.Absent;
import io.kurve.core.metastore.Transaction.Condition;
import io.kurve.core.metastore.Transaction.CreatedAt;
import io.kurve.core.metastore.Transaction.Delete;
import io.kurve.core.metastore.Transaction.LeaseId;
import io.kurve.core.metastore.Transaction.ModifiedAt;
import io.kurve.core.metastore.Transaction.Put;
import io.kurve.core.metastore.Transaction.Write;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Translates keys, ranges and transactions to jetcd's types and back, adding the namespace. */
final class EtcdKeys {
  private final String namespace;

  /** A read of one key or of a range, on its own or as part of a transaction. */
  record Range(ByteSequence key, GetOption option) {
    CompletableFuture<GetResponse> read(Client client) {
      return client.getKVClient().get(key, option);
    }

    Op operation() {
      return Op.get(key, option);
    }
  }

  EtcdKeys(String namespace) {
    this.namespace = namespace;
  }

  Range one(String key) {
    return new Range(bytes(key), GetOption.DEFAULT);
  }

  /** A query for the earliest created key with this prefix. */
  Range oldest(String prefix) {
    return new Range(
        bytes(prefix),
        GetOption.builder()
            .isPrefix(true)
            .withLimit(1)
            .withSortOrder(GetOption.SortOrder.ASCEND)
            .withSortField(GetOption.SortTarget.CREATE)
            .build());
  }

  Range page(String prefix, String after, int limit, long revision) {
    if (limit < 1) {
      // etcd would take 0 to mean no limit.
      throw new IllegalArgumentException("a page must have at least 1 entry, not " + limit);
    }
    return new Range(
        bytes(after.isEmpty() ? prefix : after + '\0'),
        GetOption.builder()
            .withRange(OptionsUtil.prefixEndOf(bytes(prefix)))
            .withLimit(limit)
            .withRevision(revision)
            .build());
  }

  /**
   * Each branch reads or writes at least one key. etcd answers a transaction that does neither from
   * the member's local state, which may be stale.
   */
  Function<Client, CompletableFuture<TxnResponse>> transaction(Transaction transaction) {
    Op read = one("").operation();
    Cmp[] conditions = transaction.conditions().stream().map(this::compare).toArray(Cmp[]::new);
    Op[] writes =
        transaction.writes().isEmpty()
            ? new Op[] {read}
            : transaction.writes().stream().map(this::operation).toArray(Op[]::new);
    return client -> client.getKVClient().txn().If(conditions).Then(writes).Else(read).commit();
  }

  Entry entry(KeyValue found) {
    return new Entry(key(found), value(found), found.getCreateRevision(), found.getModRevision());
  }

  Change change(WatchEvent event) {
    KeyValue changed = event.getKeyValue();
    Optional<Bytes> value =
        event.getEventType() == WatchEvent.EventType.DELETE
            ? Optional.empty()
            : Optional.of(value(changed));
    return new Change(key(changed), value, changed.getModRevision());
  }

  ByteSequence bytes(String key) {
    return ByteSequence.from(namespace + key, StandardCharsets.UTF_8);
  }

  private Cmp compare(Condition condition) {
    CmpTarget<?> target =
        switch (condition) {
          case Absent _ -> CmpTarget.createRevision(0);
          case CreatedAt(_, long revision) -> CmpTarget.createRevision(revision);
          case ModifiedAt(_, long revision) -> CmpTarget.modRevision(revision);
        };
    return new Cmp(bytes(condition.key()), Cmp.Op.EQUAL, target);
  }

  private Op operation(Write write) {
    return switch (write) {
      case Put(String key, Bytes value, Optional<LeaseId> lease) ->
          Op.put(
              bytes(key),
              ByteSequence.from(value.toArray()),
              lease
                  .map(id -> PutOption.builder().withLeaseId(id.value()).build())
                  .orElse(PutOption.DEFAULT));
      case Delete(String key) -> Op.delete(bytes(key), DeleteOption.DEFAULT);
    };
  }

  private String key(KeyValue found) {
    return found.getKey().toString(StandardCharsets.UTF_8).substring(namespace.length());
  }

  private static Bytes value(KeyValue found) {
    return Bytes.copyOf(found.getValue().getBytes());
  }
}
