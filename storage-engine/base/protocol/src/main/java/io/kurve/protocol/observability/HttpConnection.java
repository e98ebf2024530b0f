package io.kurve.protocol.observability;

import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpChunkedInput;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.stream.ChunkedStream;
import io.netty.handler.stream.ChunkedWriteHandler;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers one GET request and closes the connection. Both halves have a time limit. */
final class HttpConnection extends SimpleChannelInboundHandler<HttpObject> {
  private static final Logger LOG = LoggerFactory.getLogger(HttpConnection.class);
  private static final Duration MAX_REQUEST_TIME = Duration.ofSeconds(5);
  private static final Duration MAX_RESPONSE_TIME = Duration.ofSeconds(30);

  /**
   * @param body may be shared with other connections
   */
  record Response(HttpResponseStatus status, String contentType, ByteBuffer body) {
    static Response line(HttpResponseStatus status, String text) {
      return new Response(
          status, "text/plain; charset=utf-8", StandardCharsets.UTF_8.encode(text + "\n"));
    }
  }

  private final Channel channel;
  private final Function<String, CompletionStage<Response>> responseByPath;
  private Future<?> deadline;
  private boolean requested;

  private HttpConnection(
      Channel channel, Function<String, CompletionStage<Response>> responseByPath) {
    this.channel = channel;
    this.responseByPath = responseByPath;
    this.deadline = closeAfter(channel, MAX_REQUEST_TIME);
  }

  static void install(Channel channel, Function<String, CompletionStage<Response>> responseByPath) {
    channel
        .pipeline()
        .addLast(
            new HttpServerCodec(),
            new ChunkedWriteHandler(),
            new HttpConnection(channel, responseByPath));
  }

  private static Future<?> closeAfter(Channel channel, Duration limit) {
    return channel
        .eventLoop()
        .schedule(
            () -> {
              var _ = channel.close();
            },
            limit.toMillis(),
            TimeUnit.MILLISECONDS);
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, HttpObject message) {
    if (requested || !(message instanceof HttpRequest request)) {
      return;
    }
    requested = true;
    channel.config().setAutoRead(false);
    deadline.cancel(false);
    deadline = closeAfter(channel, MAX_RESPONSE_TIME);

    if (request.decoderResult().isFailure()) {
      send(Response.line(HttpResponseStatus.BAD_REQUEST, "the request is not valid HTTP"));
    } else if (!request.method().equals(HttpMethod.GET)) {
      send(Response.line(HttpResponseStatus.METHOD_NOT_ALLOWED, "only GET is served"));
    } else {
      String path = new QueryStringDecoder(request.uri()).rawPath();
      var _ =
          responseByPath.apply(path).exceptionally(HttpConnection::failed).thenAccept(this::send);
    }
  }

  private static Response failed(Throwable cause) {
    LOG.error("a request to the metrics port has failed", cause);
    return Response.line(HttpResponseStatus.INTERNAL_SERVER_ERROR, "see the server's log");
  }

  private void send(Response response) {
    HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, response.status());
    head.headers()
        .set(HttpHeaderNames.CONTENT_TYPE, response.contentType())
        .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE)
        .setInt(HttpHeaderNames.CONTENT_LENGTH, response.body().remaining());
    // In pieces, so that a caller who does not read holds little of the data path's direct memory.
    ChunkedStream body =
        new ChunkedStream(new ByteBufInputStream(Unpooled.wrappedBuffer(response.body())));
    var _ = channel.write(head);
    channel.writeAndFlush(new HttpChunkedInput(body)).addListener(ChannelFutureListener.CLOSE);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    deadline.cancel(false);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.debug("closing the connection of {} to the metrics port", channel.remoteAddress(), cause);
    var _ = channel.close();
  }
}
