package io.kurve.protocol.frame;

import io.kurve.core.disk.Disk;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One connection that speaks in frames. Methods but {@link #close} are for its loop. */
public final class FrameConnection {
  /** Netty makes longer buffers anew each time, which costs more outside the heap than in it. */
  private static final int POOLED_BYTES = 1 << 20;

  /**
   * So much leaves at once, so that the other side works on it while this one makes more. Else the
   * two would take turns, each with all that is in flight. Less than a long payload, which so is
   * the last of its batch.
   */
  private static final int FLUSHED_BYTES = 48 << 10;

  private final Channel channel;
  private final FrameDecoder decoder = new FrameDecoder();
  private final ReceiveBuffers receiveBuffers = new ReceiveBuffers(decoder);

  /** Written since the last flush, and who waits for each to be gone. */
  private List<Frame> gathered = new ArrayList<>();

  private List<Runnable> waiting = new ArrayList<>();
  private long gatheredBytes;

  private FrameConnection(Channel channel) {
    this.channel = channel;
  }

  /** Puts the codec, and behind it the handshake, into a new channel's pipeline. */
  public static FrameConnection install(Channel channel) {
    FrameConnection connection = new FrameConnection(channel);
    channel.config().setRecvByteBufAllocator(connection.receiveBuffers);
    channel.pipeline().addLast(new FrameEncoder()).addLast(connection.decoder);
    return connection;
  }

  /** The handshake is over: now other frames may come, and no more of it. */
  public void authenticated(ChannelHandler handshake, ChannelHandler next) {
    decoder.authenticated();
    if (channel.pipeline().get(SslHandler.class) == null) {
      receiveBuffers.readIntoPayloads();
    }
    channel.pipeline().replace(handshake, null, next);
  }

  /**
   * Leaves with the next flush at the latest.
   *
   * @param gone told when the frame has left for the socket or never will; until then its payload
   *     must stay unchanged
   */
  public void write(Frame frame, Runnable gone) {
    gathered.add(frame);
    waiting.add(gone);
    gatheredBytes += frame.headBytes() + frame.payloadBytes();
    if (gatheredBytes >= FLUSHED_BYTES) {
      flush();
    }
  }

  private void writeGathered() {
    FrameEncoder.Batch batch = new FrameEncoder.Batch(gathered);
    List<Runnable> told = waiting;
    gathered = new ArrayList<>();
    waiting = new ArrayList<>();
    gatheredBytes = 0;
    channel
        .write(batch)
        .addListener((Future<Void> done) -> {
          told.forEach(Runnable::run);
          if (!done.isSuccess() && channel.isActive()) {
            // Half of it may have gone out: the next frame would be taken for the rest.
            channel.pipeline().fireExceptionCaught(done.cause());
          }
        });
  }

  /**
   * Pooled memory for a payload; to be released when its frame is gone. From any thread. For a long
   * payload it is one block longer, so that there is an aligned part of that size in it, unless
   * that is more than Netty keeps in its pools.
   *
   * @return null when there is no such memory left
   */
  public @Nullable ByteBuf payloadBuffer(int bytes) {
    try {
      boolean aligned = bytes >= FrameEncoder.LONG_BYTES && bytes + Disk.ALIGNMENT <= POOLED_BYTES;
      int whole = aligned ? bytes + Disk.ALIGNMENT : bytes;
      return channel.alloc().directBuffer(whole, whole);
    } catch (OutOfMemoryError heldByUnreadAnswers) {
      // Thrown here it would end the process; if it lasts, the write ends this connection only.
      return null;
    }
  }

  /** With a flush. */
  public void send(Frame frame) {
    write(frame, () -> {});
    flush();
  }

  public void flush() {
    if (!gathered.isEmpty()) {
      writeGathered();
    }
    channel.flush();
  }

  public void sendAndClose(Frame last) {
    write(last, this::close);
    flush();
  }

  /** From any thread. */
  public void close() {
    var _ = channel.close();
  }

  public String remote() {
    return String.valueOf(channel.remoteAddress());
  }
}
