package io.kurve.client.volume;

import io.kurve.client.BlockVolume;
import io.kurve.client.Resumption;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetadataService.Opened;
import io.kurve.core.metadata.OpenRequest;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.metadata.Volume;
import io.kurve.core.telemetry.Span;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;

/** Opens volumes for one host: asks the MDS, with retries for a while, and starts the lease. */
public final class VolumeOpener {
  /** No longer than what an MDS gives: it is renewed in time. */
  private static final Duration RESUMED_LEASE = Duration.ofSeconds(10);

  /** I/O stands still meanwhile. */
  private static final Duration CONFIRMATION = Duration.ofMillis(300);

  private final ClusterId cluster;
  private final String host;
  private final VolumePorts ports;
  private final VolumeLimits limits;
  private final Turn turn;
  private final MetadataCalls metadata;
  private final UnansweredOpens unanswered;
  private final AtomicInteger open = new AtomicInteger();

  public VolumeOpener(ClusterId cluster, String host, VolumePorts ports, VolumeLimits limits) {
    this(cluster, host, ports, limits, new UnansweredOpens());
  }

  /** One of several openers of a host, each with a loop of its own. */
  public VolumeOpener(
      ClusterId cluster,
      String host,
      VolumePorts ports,
      VolumeLimits limits,
      UnansweredOpens unanswered) {
    this.unanswered = unanswered;
    this.cluster = cluster;
    this.host = host;
    this.ports = ports;
    this.limits = limits;
    this.turn = new Turn(ports.loop());
    this.metadata = new MetadataCalls(ports, limits.retry(), turn);
  }

  /**
   * Ends exceptionally with what the MDS says, or with its silence after the deadline
   * (UNAVAILABLE).
   */
  public CompletionStage<BlockVolume> open(String volumeName, AccessMode mode) {
    return open(volumeName, mode, TakeOver.FROM_NOBODY);
  }

  /**
   * @param takeOver who loses the volume; nothing of theirs is served any more when this has ended
   */
  public CompletionStage<BlockVolume> open(String volumeName, AccessMode mode, TakeOver takeOver) {
    CompletableFuture<BlockVolume> future = new CompletableFuture<>();
    Span caller = Span.current();
    turn.enter(() -> {
      String requestId =
          unanswered
              .take(volumeName)
              .orElseGet(
                  () -> new UUID(ports.random().nextLong(), ports.random().nextLong()).toString());
      ask(
          new Asked(volumeName, requestId, mode, takeOver, caller),
          () -> unanswered.remember(volumeName, requestId),
          future);
    });
    return future;
  }

  /**
   * As the volume was made: shared with other holders, or for this one alone.
   *
   * @param requestId the caller's, who remembers it after a silence: the MDS may hold the volume
   *     for this host, and only under the same id it gives that attachment
   * @param takeOver who loses the volume, should they be in the way
   */
  public CompletionStage<BlockVolume> open(String volumeName, String requestId, TakeOver takeOver) {
    Span caller = Span.current();
    return openAs(new Asked(volumeName, requestId, AccessMode.SHARED, takeOver, caller))
        .exceptionallyCompose(failure ->
            // It is not a shared one; should something else be wrong, the MDS says so again.
            failure instanceof KurveException known && known.code() == ErrorCode.INVALID_ARGUMENT
                ? openAs(new Asked(volumeName, requestId, AccessMode.EXCLUSIVE, takeOver, caller))
                : CompletableFuture.failedStage(failure));
  }

  /**
   * Goes on with an attachment that an earlier process of this host took and that nobody uses any
   * more. Asks for no new one: if it is fenced, so is the volume. The MDS confirms it, if it
   * answers soon; else copysets, which admit nobody without a grant, are the judges.
   */
  public CompletionStage<BlockVolume> resume(Resumption resumption) {
    Volume volume = resumption.volume();
    OpenVolume resumed;
    try {
      resumed =
          new OpenVolume(
              new VolumeIdentity(
                  cluster,
                  host,
                  volume.shared() ? AccessMode.SHARED : AccessMode.EXCLUSIVE,
                  new Opened(volume, resumption.attachment(), RESUMED_LEASE, resumption.key())),
              ports,
              limits,
              new NumberWindow(limits.numberSpan(), resumption));
    } catch (KurveException noCipher) {
      return CompletableFuture.failedStage(noCipher);
    }
    count(resumed);
    return resumed.startResumed(CONFIRMATION).thenApply(confirmed -> resumed);
  }

  /** How many volumes of this opener are neither closed nor fenced. */
  public int openVolumes() {
    return open.get();
  }

  private void count(OpenVolume volume) {
    open.incrementAndGet();
    var _ = volume.ended().thenRun(open::decrementAndGet);
  }

  /** The same at each try. */
  private record Asked(
      String volumeName, String requestId, AccessMode mode, TakeOver takeOver, Span caller) {}

  private CompletionStage<BlockVolume> openAs(Asked asked) {
    CompletableFuture<BlockVolume> future = new CompletableFuture<>();
    turn.enter(() -> ask(asked, () -> {}, future));
    return future;
  }

  private CompletionStage<Opened> open(Asked asked) {
    return ports
        .metadata()
        .open(
            new OpenRequest(
                asked.volumeName(),
                host,
                asked.requestId(),
                asked.mode(),
                asked.takeOver(),
                /* supportsEncryption= */ true));
  }

  private void ask(Asked asked, Runnable onSilence, CompletableFuture<BlockVolume> future) {
    long askedAt = ports.loop().nanoTime();
    long timeout = limits.retry().attachmentDeadline().toNanos();
    metadata.ask(
        () -> asked.caller().within(() -> open(asked)),
        () -> ports.loop().nanoTime() - askedAt < timeout,
        opened -> start(new VolumeIdentity(cluster, host, asked.mode(), opened), future),
        failure -> {
          if (!MetadataCalls.mayPass(failure.code())) {
            future.completeExceptionally(failure);
            return;
          }
          onSilence.run();
          future.completeExceptionally(
              new KurveException(
                  ErrorCode.UNAVAILABLE,
                  "volume '%s' could not be opened: %s"
                      .formatted(asked.volumeName(), failure.text()),
                  "check with `kurve cluster status` that an MDS is running",
                  failure));
        });
  }

  private void start(VolumeIdentity identity, CompletableFuture<BlockVolume> future) {
    OpenVolume volume;
    try {
      volume = new OpenVolume(identity, ports, limits);
    } catch (KurveException noCipher) {
      release(identity.opened(), noCipher, future);
      return;
    }
    count(volume);
    volume.start();
    future.complete(volume);
  }

  /** Releases an attachment that cannot be used, so that the volume can be opened elsewhere. */
  private void release(
      Opened opened, KurveException reason, CompletableFuture<BlockVolume> future) {
    long askedAt = ports.loop().nanoTime();
    long timeout = limits.retry().attachmentDeadline().toNanos();
    metadata.ask(
        () -> ports.metadata().close(host, opened.attachment()),
        () -> ports.loop().nanoTime() - askedAt < timeout,
        _ -> future.completeExceptionally(reason),
        failure -> {
          reason.addSuppressed(failure);
          future.completeExceptionally(reason);
        });
  }
}
