package io.kurve.protocol.frame;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Writes frames that leave together. Short ones share one buffer: for each buffer Netty spends more
 * than a copy of a few blocks costs. A long payload has buffers of its own.
 */
final class FrameEncoder extends ChannelOutboundHandlerAdapter {
  static final int LONG_BYTES = 64 << 10;

  private static final int PIECE_BYTES = 256 << 10;

  /** TLS encrypts each piece into one buffer, which must fit into Netty's pools too. */
  private static final int DIRECT_PIECE_BYTES = 512 << 10;

  private final CRC32C crc = new CRC32C();
  private final ByteBuffer preamble = ByteBuffer.allocate(Frame.PREAMBLE_BYTES);

  /** Only the last one may have a long payload. */
  record Batch(List<Frame> frames) {}

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    List<Frame> frames = ((Batch) message).frames();
    int bytes = 0;
    for (Frame frame : frames) {
      requireWithinLimits(frame);
      bytes += frame.headBytes() + (isLong(frame) ? 0 : frame.payloadBytes());
    }
    ByteBuf all = context.alloc().ioBuffer(bytes);
    for (Frame frame : frames) {
      encodeHead(frame, all);
      if (!isLong(frame)) {
        for (ByteBuffer part : frame.parts()) {
          all.writeBytes(part.duplicate());
        }
      }
    }
    Frame last = frames.getLast();
    if (isLong(last)) {
      // The first write's failure closes the connection, and with it the others fail too.
      ByteBuf before = all;
      for (ByteBuffer part : last.parts()) {
        for (ByteBuffer rest = part.duplicate(); rest.hasRemaining(); ) {
          var _ = context.write(before, context.voidPromise());
          before = nextPiece(context, rest);
        }
      }
      var _ = context.write(before, promise);
    } else {
      var _ = context.write(all, promise);
    }
  }

  /** What is outside the heap goes as it is; the rest in copies that fit into Netty's pools. */
  private static ByteBuf nextPiece(ChannelHandlerContext context, ByteBuffer rest) {
    int bytes = Math.min(rest.remaining(), rest.isDirect() ? DIRECT_PIECE_BYTES : PIECE_BYTES);
    ByteBuffer piece = rest.slice(rest.position(), bytes);
    rest.position(rest.position() + bytes);
    if (piece.isDirect()) {
      return Unpooled.wrappedBuffer(piece);
    }
    ByteBuf copy = context.alloc().directBuffer(bytes, bytes);
    copy.nioBuffer(0, bytes).put(piece);
    return copy.writerIndex(bytes);
  }

  private static boolean isLong(Frame frame) {
    return frame.payloadBytes() >= LONG_BYTES;
  }

  private static void requireWithinLimits(Frame frame) {
    FrameType type = frame.type();
    int headerBytes = frame.header().length;
    int payloadBytes = frame.payloadBytes();
    if (headerBytes > type.maxHeaderBytes() || payloadBytes > type.maxPayloadBytes()) {
      throw new IllegalArgumentException(
          type + " frame of " + headerBytes + " + " + payloadBytes + " bytes is too long to send");
    }
  }

  private void encodeHead(Frame frame, ByteBuf head) {
    preamble
        .clear()
        .putInt(Frame.MAGIC)
        .put((byte) Frame.VERSION)
        .put((byte) frame.type().code())
        .putShort((short) 0)
        .putInt(frame.header().length)
        .putInt(frame.payloadBytes())
        .putLong(frame.correlation())
        .putInt(0);
    crc.reset();
    crc.update(preamble.array(), 0, Frame.CHECKSUM_OFFSET);
    crc.update(frame.header());
    head.writeBytes(preamble.putInt((int) crc.getValue()).array());
    head.writeBytes(frame.header());
  }
}
