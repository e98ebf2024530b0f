package io.kurve.protocol.data;

import io.kurve.protocol.convert.BadMessage;
import io.kurve.protocol.convert.CallFrames;
import io.kurve.protocol.frame.Frame;
import io.kurve.protocol.frame.FrameConnection;
import io.kurve.protocol.frame.FrameType;
import io.kurve.protocol.frame.Outbox;
import io.kurve.protocol.handshake.Peer;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;

/** An authenticated connection that carries calls. Replies leave in any order. */
final class CallConnection extends AcceptedConnection {
  private final FrameConnection connection;
  private final Outbox outbox;
  private final Peer peer;
  private final CallHandler handler;

  CallConnection(
      FrameConnection connection,
      EventLoop loop,
      Peer peer,
      DataServerConfig config,
      CallHandler handler) {
    super(connection, peer, config.silenceTime());
    this.connection = connection;
    this.outbox = new Outbox(loop, connection::flush);
    this.peer = peer;
    this.handler = handler;
  }

  @Override
  void receive(ChannelHandlerContext context, Frame frame) {
    long correlation = frame.correlation();
    if (frame.type() == FrameType.PING) {
      connection.send(Frame.of(FrameType.PONG, correlation, new byte[0]));
      return;
    }
    if (frame.type() != FrameType.CALL_REQUEST) {
      throw new BadMessage("a " + frame.type() + " frame is not for this server");
    }
    var _ =
        handler
            .handle(peer, CallFrames.message(frame))
            .thenAccept(reply ->
                send(new Frame(FrameType.CALL_REPLY, correlation, CallFrames.header(reply), reply)))
            .exceptionally(failure -> {
              exceptionCaught(context, failure);
              return null;
            });
  }

  private void send(Frame reply) {
    if (!outbox.execute(() -> connection.write(reply, () -> {}))) {
      connection.close();
    }
  }
}
