package io.kurve.metastore.etcd;

import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.op.Op;
import io.kurve.core.metastore.MetaStore.Change;
import io.kurve.core.metastore.MetaStore.Leadership;
import io.kurve.core.metastore.MetaStore.MetaStoreUnavailable;
import io.kurve.core.metastore.MetaStore.Watch;
import io.kurve.core.metastore.MetaStore.WatchListener;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A candidate's wait for leadership. The candidate's key already exists, and the candidate leads
 * when no older key does. One transaction reads both its own key and the oldest key, so a candidate
 * whose lease expired during the wait never becomes leader.
 *
 * <pre>
 *   read own and oldest key -- own key is gone ----> failed
 *        ^       |          +-- own key is oldest --> leader
 *        |       | another key is older
 *        +-- watch from that revision until a key is deleted
 * </pre>
 */
final class EtcdCampaign {
  private final EtcdMembers members;
  private final EtcdKeys keys;
  private final Watcher watcher;
  private final String prefix;
  private final String key;
  private final CompletableFuture<Leadership> leadership = new CompletableFuture<>();

  interface Watcher {
    Watch watch(String prefix, long fromRevision, WatchListener listener);
  }

  EtcdCampaign(EtcdMembers members, EtcdKeys keys, Watcher watcher, String prefix, String key) {
    this.members = members;
    this.keys = keys;
    this.watcher = watcher;
    this.prefix = prefix;
    this.key = key;
  }

  CompletableFuture<Leadership> run() {
    readKeys();
    return leadership;
  }

  private void readKeys() {
    Op[] reads = {keys.one(key).operation(), keys.oldest(prefix).operation()};
    var _ =
        members
            .call(client -> client.getKVClient().txn().Then(reads).commit())
            .whenComplete((response, thrown) -> {
              if (thrown != null) {
                fail("cannot read the current leader from etcd", EtcdMembers.unwrap(thrown));
              } else {
                decide(response);
              }
            });
  }

  private void decide(TxnResponse response) {
    List<KeyValue> own = response.getGetResponses().get(0).getKvs();
    List<KeyValue> oldest = response.getGetResponses().get(1).getKvs();
    if (own.isEmpty()) {
      fail("the candidate's lease has expired", new IllegalStateException(key + " was deleted"));
    } else if (oldest.getFirst().getKey().equals(own.getFirst().getKey())) {
      leadership.complete(new Leadership(key, own.getFirst().getCreateRevision()));
    } else {
      await(response.getHeader().getRevision() + 1);
    }
  }

  private void await(long fromRevision) {
    Wait wait = new Wait();
    Watch watch = watcher.watch(prefix, fromRevision, wait);
    var _ = wait.over.thenRun(watch::close);
  }

  private void fail(String why, Throwable cause) {
    leadership.completeExceptionally(new MetaStoreUnavailable(why, cause));
  }

  private final class Wait implements WatchListener {
    final CompletableFuture<Void> over = new CompletableFuture<>();

    @Override
    public void changed(List<Change> changes, long revision) {
      if (changes.stream().anyMatch(change -> change.value().isEmpty())) {
        end();
      }
    }

    @Override
    public void lost(String why) {
      end();
    }

    private void end() {
      if (over.complete(null)) {
        readKeys();
      }
    }
  }
}
