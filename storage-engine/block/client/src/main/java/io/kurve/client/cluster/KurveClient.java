package io.kurve.client.cluster;

import io.kurve.client.BlockVolume;
import io.kurve.client.Resumption;
import io.kurve.client.volume.ClientMetrics;
import io.kurve.client.volume.UnansweredOpens;
import io.kurve.client.volume.VolumeLimits;
import io.kurve.client.volume.VolumeOpener;
import io.kurve.client.volume.VolumePorts;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.telemetry.Tracer;
import io.kurve.core.time.SystemRandom;
import io.kurve.protocol.data.DataClient;
import io.kurve.protocol.data.DataClientConfig;
import io.kurve.protocol.data.WireMetrics;
import io.kurve.protocol.handshake.Identity;
import io.prometheus.client.CollectorRegistry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * Opens volumes of one cluster for one host. Each volume stays on one thread, which is the network
 * thread too: a request goes from its user's thread to that one and its answer back, no further. A
 * new volume goes to the thread with the fewest.
 */
public final class KurveClient implements AutoCloseable {
  /** Each thread has a connection of its own to every chunkserver that its volumes use. */
  public static final int MOST_THREADS = 64;

  private final List<ClientThread> threads = new ArrayList<>();

  /**
   * @param opening opens and resumes that have not ended
   */
  private record ClientThread(DataClient data, VolumeOpener opener, AtomicInteger opening) {
    int volumes() {
      return opening.get() + opener.openVolumes();
    }
  }

  /**
   * With one thread for all volumes.
   *
   * @param host the name under which attachments are known to the cluster
   */
  public KurveClient(
      Identity identity,
      String host,
      MetadataService metadata,
      CollectorRegistry registry,
      FaultHandler faults) {
    this(identity, host, metadata, registry, faults, 1);
  }

  /**
   * @param host the name under which attachments are known to the cluster
   * @param threadCount 1 to {@value #MOST_THREADS}
   */
  public KurveClient(
      Identity identity,
      String host,
      MetadataService metadata,
      CollectorRegistry registry,
      FaultHandler faults,
      int threadCount) {
    this(identity, host, metadata, registry, faults, threadCount, Tracer.OFF);
  }

  /** The same with traces of sampled and slow requests. */
  public KurveClient(
      Identity identity,
      String host,
      MetadataService metadata,
      CollectorRegistry registry,
      FaultHandler faults,
      int threadCount,
      Tracer tracer) {
    if (threadCount < 1 || threadCount > MOST_THREADS) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "a client can't have " + threadCount + " threads",
          "choose 1 to " + MOST_THREADS);
    }
    WireMetrics wireMetrics = new WireMetrics(registry);
    ClientMetrics metrics = new ClientMetrics(registry);
    UnansweredOpens unanswered = new UnansweredOpens();
    for (int i = 0; i < threadCount; i++) {
      DataClient data = new DataClient(DataClientConfig.defaults(), identity, wireMetrics);
      VolumePorts ports =
          new VolumePorts(
              data.eventLoop(faults),
              new SystemRandom(),
              metadata,
              (target, request, reply) -> data.send(target.dataAddress(), request, reply),
              metrics,
              tracer);
      VolumeOpener opener =
          new VolumeOpener(identity.cluster(), host, ports, VolumeLimits.defaults(), unanswered);
      threads.add(new ClientThread(data, opener, new AtomicInteger()));
    }
  }

  /**
   * As the volume was made: shared with other holders, or for this one alone.
   *
   * @param requestId see {@link VolumeOpener#open(String, String, TakeOver)}
   * @param takeOver who loses the volume, should they be in the way
   */
  public CompletionStage<BlockVolume> open(String volumeName, String requestId, TakeOver takeOver) {
    return onLeastBusy(opener -> opener.open(volumeName, requestId, takeOver));
  }

  public CompletionStage<BlockVolume> open(String volumeName, AccessMode mode) {
    return onLeastBusy(opener -> opener.open(volumeName, mode));
  }

  /** See {@link VolumeOpener#resume}. */
  public CompletionStage<BlockVolume> resume(Resumption resumption) {
    return onLeastBusy(opener -> opener.resume(resumption));
  }

  private CompletionStage<BlockVolume> onLeastBusy(
      Function<VolumeOpener, CompletionStage<BlockVolume>> open) {
    ClientThread thread = reserveLeastBusy();
    CompletableFuture<BlockVolume> opened = new CompletableFuture<>();
    // Not the dependent stage itself, which would wrap a failure in a CompletionException.
    var _ =
        open.apply(thread.opener())
            .whenComplete((volume, failure) -> {
              thread.opening().decrementAndGet();
              if (failure == null) {
                opened.complete(volume);
              } else {
                opened.completeExceptionally(failure);
              }
            });
    return opened;
  }

  private synchronized ClientThread reserveLeastBusy() {
    ClientThread thread = Collections.min(threads, Comparator.comparingInt(ClientThread::volumes));
    thread.opening().incrementAndGet();
    return thread;
  }

  /** Breaks the connections: close the volumes before. */
  @Override
  public void close() {
    threads.forEach(thread -> thread.data().close());
  }
}
