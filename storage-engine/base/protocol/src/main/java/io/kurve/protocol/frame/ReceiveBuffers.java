package io.kurve.protocol.frame;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.DefaultMaxMessagesRecvByteBufAllocator;

/**
 * What a socket is read into. The rest of a long read's answer goes straight to where it gathers.
 */
final class ReceiveBuffers extends DefaultMaxMessagesRecvByteBufAllocator {
  private static final int BYTES = 96 << 10;

  /** The most reads from one connection before the other connections have their turn. */
  private static final int READS_IN_A_ROW = 16;

  private final FrameDecoder decoder;
  private boolean intoPayloads;

  ReceiveBuffers(FrameDecoder decoder) {
    super(READS_IN_A_ROW);
    this.decoder = decoder;
  }

  /** Only for a connection without TLS, where the socket's bytes are the frames' bytes. */
  void readIntoPayloads() {
    intoPayloads = true;
  }

  @Override
  public ExtendedHandle newHandle() {
    return new MaxMessageHandle() {
      @Override
      public int guess() {
        return BYTES;
      }

      @Override
      public ByteBuf allocate(ByteBufAllocator allocator) {
        ByteBuf payload = intoPayloads ? decoder.unfinishedPayload() : null;
        return payload == null ? super.allocate(allocator) : payload.retain();
      }
    };
  }
}
