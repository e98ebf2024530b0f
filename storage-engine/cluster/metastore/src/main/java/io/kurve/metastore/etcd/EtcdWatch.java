package io.kurve.metastore.etcd;

import io.etcd.jetcd.Watch.Listener;
import io.etcd.jetcd.Watch.Watcher;
import io.etcd.jetcd.common.exception.ClosedClientException;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchResponse;
import io.kurve.core.metastore.MetaStore.Change;
import io.kurve.core.metastore.MetaStore.Watch;
import io.kurve.core.metastore.MetaStore.WatchListener;
import io.kurve.core.time.RandomSource;
import io.kurve.metastore.etcd.EtcdMembers.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A watch that resumes on a new stream when its stream breaks. jetcd's own resumption can skip
 * events, so {@link EtcdInterceptor} turns it off.
 *
 * <pre>
 *             opened            created                events
 *   (new) -----------> WAITING ---------> LISTENING <---------+
 *                         ^                   |   +-----------+   next = last delivered + 1
 *                         |   stream broke    |
 *                         +---- pause --------+    resumes at next: no event twice, none skipped
 *
 *   LOST: etcd canceled the watch (compacted, not permitted), or never confirmed a watch from now
 * </pre>
 *
 * One stream is open at a time, and gRPC calls its listener on one thread at a time. All events of
 * a revision arrive in one message, because the watch does not ask for fragments.
 */
final class EtcdWatch implements Watch {
  private static final Logger LOG = LoggerFactory.getLogger(EtcdWatch.class);

  private final EtcdMembers members;
  private final EtcdKeys keys;
  private final String prefix;
  private final Duration createTimeout;
  private final RandomSource random;
  private final WatchListener listener;
  private final CompletableFuture<Void> begun = new CompletableFuture<>();
  private long next;
  private boolean ended;
  private @Nullable Stream stream;

  EtcdWatch(
      EtcdMembers members,
      EtcdKeys keys,
      String prefix,
      long fromRevision,
      EtcdMetaStore.WatchTiming timing,
      WatchListener listener) {
    this.members = members;
    this.keys = keys;
    this.prefix = prefix;
    this.next = fromRevision;
    this.createTimeout = timing.createTimeout();
    this.random = timing.random();
    this.listener = listener;
  }

  /** Completes, never exceptionally, when etcd has confirmed the watch or the watch has ended. */
  CompletableFuture<Void> begun() {
    return begun;
  }

  void open() {
    Stream opened;
    long from;
    synchronized (this) {
      if (ended) {
        return;
      }
      opened = new Stream(members.acquire());
      stream = opened;
      from = next;
    }
    opened.start(from);
  }

  private void streamEnded(Connection connection, End end) {
    switch (end) {
      case End.Closed _ -> {}
      case End.Canceled(String why) -> lost(why);
      case End.TimedOut _ -> {
        members.timedOut(connection);
        resume("etcd did not confirm the watch in time");
      }
      case End.Broken(String why) -> {
        members.failOver(connection);
        resume(why);
      }
    }
  }

  private void resume(String why) {
    boolean startUnknown;
    synchronized (this) {
      if (ended) {
        return;
      }
      // etcd never said which revision "now" was, so a new stream could skip events.
      startUnknown = next == 0;
    }
    if (startUnknown || members.isClosed()) {
      lost("etcd does not respond: " + why);
      return;
    }
    LOG.info("resuming the watch of {} on a new stream: {}", prefix, why);
    long pauseMillis = 100 + random.nextLong(200);
    CompletableFuture.delayedExecutor(pauseMillis, TimeUnit.MILLISECONDS, members::execute)
        .execute(this::open);
  }

  private void lost(String why) {
    synchronized (this) {
      if (ended) {
        return;
      }
      ended = true;
    }
    listener.lost(why);
    begun.complete(null);
  }

  private void deliver(WatchResponse response) {
    List<Change> changes = response.getEvents().stream().map(keys::change).toList();
    long last = changes.isEmpty() ? 0 : changes.getLast().revision();
    synchronized (this) {
      if (ended) {
        return;
      }
      if (response.isCreatedNotify() && next == 0) {
        next = response.getHeader().getRevision() + 1;
      }
      next = Math.max(next, last + 1);
    }
    if (response.isCreatedNotify()) {
      begun.complete(null);
    }
    if (!changes.isEmpty()) {
      listener.changed(changes, last);
    }
  }

  @Override
  public void close() {
    Stream open;
    synchronized (this) {
      ended = true;
      open = stream;
    }
    begun.complete(null);
    if (open != null) {
      open.end.complete(new End.Closed());
    }
  }

  /** Why a stream ended. */
  private sealed interface End {
    /** The owner closed the watch. */
    record Closed() implements End {}

    /** etcd refused the watch, and would refuse it again. */
    record Canceled(String why) implements End {}

    /** The member is unresponsive, or the connection is not open yet. */
    record TimedOut() implements End {}

    /** The connection or the member failed. */
    record Broken(String why) implements End {}
  }

  /** One jetcd watcher, on one member. */
  private final class Stream implements Listener {
    private final Connection connection;

    /** True when etcd responded within the timeout, false when the timeout came first. */
    private final CompletableFuture<Boolean> responded = new CompletableFuture<>();

    private final CompletableFuture<End> end = new CompletableFuture<>();

    Stream(Connection connection) {
      this.connection = connection;
    }

    void start(long fromRevision) {
      WatchOption option =
          WatchOption.builder()
              .isPrefix(true)
              .withRevision(fromRevision)
              .withCreateNotify(true)
              // A member that is cut off from the others then ends the stream instead of idling.
              .withRequireLeader(true)
              .build();
      Watcher watcher;
      try {
        watcher = connection.client().getWatchClient().watch(keys.bytes(prefix), option, this);
      } catch (ClosedClientException e) {
        members.release(connection);
        lost("the metadata store is closed: " + e.getMessage());
        return;
      }
      var _ =
          responded
              .completeOnTimeout(false, createTimeout.toNanos(), TimeUnit.NANOSECONDS)
              .thenAccept(inTime -> {
                if (!inTime) {
                  end.complete(new End.TimedOut());
                }
              });
      // On another thread, because jetcd holds a lock while it reports the end of a stream.
      var _ =
          end.thenAcceptAsync(
              how -> {
                try {
                  watcher.close();
                  streamEnded(connection, how);
                } finally {
                  members.release(connection);
                }
              },
              members::execute);
    }

    @Override
    public void onNext(WatchResponse response) {
      responded.complete(true);
      if (responded.join() && !end.isDone()) {
        deliver(response);
      }
    }

    @Override
    public void onError(Throwable thrown) {
      end.complete(
          switch (thrown) {
            case CompactedException compacted ->
                new End.Canceled(
                    "the watch starts before revision "
                        + compacted.getCompactedRevision()
                        + ", the oldest that is not compacted");
            // The deadline of the watch's login.
            case EtcdException etcd
                when etcd.getCause() instanceof Exception cause && EtcdMembers.isTimeout(cause) ->
                new End.TimedOut();
            case EtcdException etcd when etcd.getErrorCode() == ErrorCode.ABORTED ->
                new End.Broken(String.valueOf(etcd.getMessage()));
            default -> new End.Canceled("etcd canceled the watch: " + thrown.getMessage());
          });
    }

    @Override
    public void onCompleted() {
      end.complete(new End.Broken("the client was closed"));
    }
  }
}
