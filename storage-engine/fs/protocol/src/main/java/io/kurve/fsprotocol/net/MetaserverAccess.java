package io.kurve.fsprotocol.net;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FileSystemAccess;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.fsprotocol.Publications;
import io.kurve.protocol.handshake.Identity;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Publications over the network, with a deadline. Starts no thread before its first call. */
public final class MetaserverAccess implements FileSystemAccess, AutoCloseable {
  /** Covers a metaserver's failover. */
  private static final Duration DEADLINE = Duration.ofSeconds(12);

  private final Identity identity;
  private final Function<Long, CompletionStage<HostAndPort>> locate;
  private @Nullable MetaserverClient client;

  /**
   * @param locate asks the MDS for the address of a file system's metaserver
   */
  public MetaserverAccess(Identity identity, Function<Long, CompletionStage<HostAndPort>> locate) {
    this.identity = identity;
    this.locate = locate;
  }

  @Override
  public CompletionStage<Admitted> admitted(long id) {
    return call(id, Publications::admitted);
  }

  @Override
  public CompletionStage<Void> publish(long id, String host, Access access) {
    return call(id, publications -> publications.publish(host, access)).thenAccept(_ -> {});
  }

  @Override
  public CompletionStage<Void> unpublish(long id, Optional<String> host) {
    return call(id, publications -> publications.unpublish(host)).thenAccept(_ -> {});
  }

  /** Closing the connection ends its retries, so nothing is sent after the deadline. */
  private CompletionStage<Admitted> call(
      long id, Function<Publications, CompletionStage<Admitted>> work) {
    MetaserverConnection connection = client().connect(id);
    CompletableFuture<Admitted> result =
        work.apply(new Publications(id, connection)).toCompletableFuture();
    CompletableFuture.delayedExecutor(DEADLINE.toMillis(), TimeUnit.MILLISECONDS)
        .execute(() -> result.completeExceptionally(unanswered(id)));
    return result.whenComplete((_, _) -> connection.close());
  }

  private static KurveException unanswered(long id) {
    return new KurveException(
        ErrorCode.UNAVAILABLE,
        "no metaserver of file system %d answered within %d s".formatted(id, DEADLINE.toSeconds()),
        "check that a metaserver is running; see `kurve cluster status`");
  }

  private synchronized MetaserverClient client() {
    if (client == null) {
      client = new MetaserverClient(identity, locate);
    }
    return client;
  }

  @Override
  public synchronized void close() {
    if (client != null) {
      client.close();
    }
  }
}
