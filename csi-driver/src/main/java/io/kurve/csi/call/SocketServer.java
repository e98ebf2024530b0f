package io.kurve.csi.call;

import io.grpc.BindableService;
import io.grpc.netty.NettyServerBuilder;
import io.kurve.core.telemetry.Tracer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** gRPC on a unix socket, for whoever may open it. */
public final class SocketServer {

  /** Platform threads: a call may wait in the kernel, for a device that stalls. */
  private static final int MOST_CALLS = 256;

  private SocketServer() {}

  /** Serves until the process ends. A socket that is there is replaced. */
  public static void start(Path socket, Tracer tracer, BindableService... services)
      throws IOException {
    Files.createDirectories(socket.toAbsolutePath().getParent());
    Files.deleteIfExists(socket);
    EventLoopGroup loops =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("csi-socket", true), NioIoHandler.newFactory());
    NettyServerBuilder server =
        NettyServerBuilder.forAddress(UnixDomainSocketAddress.of(socket))
            .channelType(NioServerDomainSocketChannel.class)
            .bossEventLoopGroup(loops)
            .workerEventLoopGroup(loops)
            .intercept(ObservedCalls.interceptor(tracer))
            .executor(
                new ThreadPoolExecutor(
                    0, MOST_CALLS, 10, TimeUnit.SECONDS, new SynchronousQueue<>()));
    List.of(services).forEach(server::addService);
    var _ = server.build().start();
  }
}
