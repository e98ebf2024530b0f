package io.kurve.dist.harness;

import io.kurve.client.BlockVolume;
import io.kurve.client.cluster.KurveClient;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.prometheus.client.CollectorRegistry;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;

/** One client of the cluster, with connections of its own. Its calls wait. */
final class Host implements AutoCloseable {
  private final String name;
  private final MdsClient mds;
  private final CollectorRegistry metrics = new CollectorRegistry();
  private final KurveClient client;

  Host(Cluster cluster, String name) {
    this.name = name;
    this.mds =
        new MdsClient(
            cluster.mdsAddresses(),
            Identity.of(cluster.id(), cluster.key(), Role.CLIENT),
            MdsClientConfig.defaults());
    this.client =
        new KurveClient(
            Identity.of(cluster.id(), cluster.key(), Role.CLIENT),
            name,
            mds.metadata(),
            metrics,
            (what, cause) -> new AssertionError(what, cause));
  }

  String name() {
    return name;
  }

  MdsClient mds() {
    return mds;
  }

  KurveClient client() {
    return client;
  }

  long localReadBytes() {
    return metrics
        .getSampleValue(
            "kurve_client_read_bytes_total", new String[] {"replica"}, new String[] {"local"})
        .longValue();
  }

  void create(NewVolume volume) throws InterruptedException {
    var _ = insist(() -> mds.volumes().create(volume.name(), volume));
  }

  /** With all that it has; nobody may have it open. */
  void delete(VolumeId volume) throws InterruptedException {
    var _ = insist(() -> mds.volumes().delete(volume, Optional.empty()));
  }

  /** Until it is there; beside others. */
  BlockVolume share(String volume) throws InterruptedException {
    return open(volume, () -> TakeOver.FROM_NOBODY);
  }

  /** Until it is there, and nobody else's any more. */
  BlockVolume take(String volume) throws InterruptedException {
    return open(
        volume,
        () ->
            TakeOver.from(
                await(mds.volumes().info(volume)).attachments().stream()
                    .map(Attachment::id)
                    .toList()));
  }

  private interface Victims {
    TakeOver now() throws InterruptedException;
  }

  private BlockVolume open(String volume, Victims victims) throws InterruptedException {
    String request = UUID.randomUUID().toString();
    return insist(() -> client.open(volume, request, victims.now()));
  }

  /** What can be asked again. */
  interface Question<T> {
    CompletionStage<T> ask() throws InterruptedException;
  }

  /** Asks until there is an answer; a refusal for good is thrown. */
  static <T> T insist(Question<T> question) throws InterruptedException {
    while (true) {
      try {
        return await(question.ask());
      } catch (KurveException refused) {
        switch (refused.code()) {
          case UNAVAILABLE, DEADLINE_EXCEEDED, UNKNOWN_OUTCOME, NOT_LEADER, ATTACHED_ELSEWHERE -> {}
          default -> throw refused;
        }
      }
    }
  }

  /** What it ends with; a refusal is thrown. */
  static <T> T await(CompletionStage<T> stage) throws InterruptedException {
    try {
      return stage.toCompletableFuture().get();
    } catch (ExecutionException e) {
      throw refusal(e);
    }
  }

  private static KurveException refusal(ExecutionException failure) {
    Throwable cause = failure.getCause();
    if (cause instanceof CompletionException && cause.getCause() != null) {
      cause = cause.getCause();
    }
    if (cause instanceof KurveException known) {
      return new KurveException(known.code(), known.text(), known.cure(), known);
    }
    throw new AssertionError("no error of ours", failure);
  }

  @Override
  public void close() {
    client.close();
    mds.close();
  }
}
