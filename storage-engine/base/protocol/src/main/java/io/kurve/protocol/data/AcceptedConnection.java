package io.kurve.protocol.data;

import io.kurve.protocol.convert.BadMessage;
import io.kurve.protocol.frame.Frame;
import io.kurve.protocol.frame.FrameConnection;
import io.kurve.protocol.frame.FrameType;
import io.kurve.protocol.handshake.Peer;
import io.kurve.protocol.handshake.Rights;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.timeout.IdleStateEvent;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The server's side of an authenticated connection: back-pressure, idleness and errors. */
abstract class AcceptedConnection extends SimpleChannelInboundHandler<Frame> {
  private static final Logger log = LoggerFactory.getLogger(AcceptedConnection.class);

  private final FrameConnection connection;
  private final Peer peer;
  private final Duration idleTime;

  /** Looked up once, because the data path checks every frame. */
  private final Set<FrameType> allowed = EnumSet.allOf(FrameType.class);

  AcceptedConnection(FrameConnection connection, Peer peer, Duration idleTime) {
    this.connection = connection;
    this.peer = peer;
    this.idleTime = idleTime;
    allowed.removeIf(type -> !Rights.allows(peer, Rights.frame(type)));
  }

  @Override
  protected final void channelRead0(ChannelHandlerContext context, Frame frame) {
    if (!allowed.contains(frame.type())) {
      throw new BadMessage(Rights.refusal(peer, Rights.frame(frame.type())).text());
    }
    receive(context, frame);
  }

  /** Handles a frame that the peer's role may send. */
  abstract void receive(ChannelHandlerContext context, Frame frame);

  /** A peer that does not read its replies gets no more requests read. */
  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    context.channel().config().setAutoRead(context.channel().isWritable());
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof IdleStateEvent) {
      log.info("closing connection with {}: nothing received for {} ms", peer, idleTime.toMillis());
      connection.close();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof IOException || cause instanceof BadMessage) {
      log.warn("closing connection with {}: {}", peer, cause.getMessage());
    } else {
      log.error("closing connection with {}", peer, cause);
    }
    connection.close();
  }
}
