package io.kurve.metaserver.volume;

import io.kurve.client.BlockVolume;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** A volume whose stages end on an event loop, not on the volume's own thread. */
public final class LoopVolume {
  private final Executor loop;
  private final BlockVolume volume;

  public LoopVolume(Executor loop, BlockVolume volume) {
    this.loop = loop;
    this.volume = volume;
  }

  public String name() {
    return volume.volume().name();
  }

  public long sizeBytes() {
    return volume.volume().sizeBytes();
  }

  public CompletionStage<byte[]> read(long offset, int length) {
    byte[] content = new byte[length];
    return read(offset, ByteBuffer.wrap(content)).thenApply(_ -> content);
  }

  public CompletionStage<Void> read(long offset, ByteBuffer target) {
    return onLoop(volume.read(offset, target));
  }

  /** Empty if the volume has lost a block of the range. */
  public CompletionStage<Optional<byte[]>> readUnlessLost(long offset, int length) {
    return read(offset, length)
        .thenApply(Optional::of)
        .exceptionallyCompose(failure ->
            hasCode(failure, ErrorCode.DATA_LOST)
                ? CompletableFuture.completedFuture(Optional.<byte[]>empty())
                : CompletableFuture.<Optional<byte[]>>failedFuture(failure));
  }

  public CompletionStage<Void> write(long offset, byte[] content) {
    return write(offset, ByteBuffer.wrap(content));
  }

  public CompletionStage<Void> write(long offset, ByteBuffer source) {
    return onLoop(volume.write(offset, source));
  }

  public CompletionStage<String> fenced() {
    return onLoop(volume.fenced());
  }

  /** The same outcome, in a later task of the loop. */
  public <T> CompletionStage<T> onLoop(CompletionStage<T> stage) {
    return stage.whenCompleteAsync((_, _) -> {}, loop);
  }

  /** Ends when every stage has ended, also if one fails. */
  public static CompletionStage<Void> all(List<? extends CompletionStage<?>> stages) {
    return CompletableFuture.allOf(
        stages.stream()
            .map(CompletionStage::toCompletableFuture)
            .toArray(CompletableFuture<?>[]::new));
  }

  /** The failure without the wrapper that dependent stages add. */
  public static Throwable cause(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? cause : failure;
  }

  public static boolean hasCode(Throwable failure, ErrorCode code) {
    return cause(failure) instanceof KurveException known && known.code() == code;
  }
}
