package io.kurve.protocol.control;

import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.telemetry.Tracer;
import io.kurve.protocol.data.BindFailure;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.observability.CallObserver;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/**
 * Serves the control plane, each call on a virtual thread of its own. A caller first proves with
 * the cluster's key or a certificate who it is, unless it only checks the server's health.
 */
public final class ControlServer implements AutoCloseable {
  /** The bits of a file's mode that give its type (S_IFMT). */
  private static final int FILE_TYPE = 0170000;

  private static final int SOCKET = 0140000;

  static final int MAX_MESSAGE_BYTES = 16 << 20;

  /** To a chunkserver or a volume host. */
  private static final int MAX_COMMAND_BYTES = 1 << 20;

  private static final int MAX_CALLS_PER_CONNECTION = 256;
  private static final int MAX_CONNECTIONS = 4096;

  /** The calls that start a trace. Heartbeats and queries only continue their caller's trace. */
  private static final Pattern CHANGES =
      Pattern.compile(
          ".*/(Create|Clone|Resize|Rollback|Flatten|Delete|Undelete|Restore|Purge|Fence|Attach|Detach|Mount|Unmount)[A-Za-z]*");

  private final Server server;
  private final ExecutorService executor;
  private final Optional<EventLoopGroup> ownLoops;
  private final String host;

  private ControlServer(
      Server server, ExecutorService executor, Optional<EventLoopGroup> ownLoops, String host) {
    this.server = server;
    this.executor = executor;
    this.ownLoops = ownLoops;
    this.host = host;
  }

  /** For a server that is ready as soon as it listens, and has no traces. */
  public static ControlServer start(HostAndPort bind, Identity self, ControlServices services) {
    return start(bind, self, services, () -> true, Tracer.OFF);
  }

  /**
   * Serves on TCP from now on.
   *
   * @param bind port 0 takes a free one
   * @param ready answers health checks, on any thread
   * @throws KurveException IN_USE when the address is taken, INVALID_ARGUMENT when it isn't ours
   */
  public static ControlServer start(
      HostAndPort bind,
      Identity self,
      ControlServices services,
      BooleanSupplier ready,
      Tracer tracer) {
    ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
    Server server =
        configured(
                NettyServerBuilder.forAddress(new InetSocketAddress(bind.host(), bind.port())),
                self,
                services,
                ready,
                tracer)
            .executor(executor)
            .build();
    try {
      return new ControlServer(server.start(), executor, Optional.empty(), bind.host());
    } catch (IOException failed) {
      executor.shutdown();
      throw BindFailure.of(bind, failed.getCause() == null ? failed : failed.getCause());
    }
  }

  /**
   * Serves on a unix socket that only its owner can use. A socket that a dead process left is
   * replaced.
   *
   * @throws KurveException IN_USE when another process serves there
   */
  public static ControlServer startOnSocket(Path socket, Identity self, ControlServices services) {
    return startOnSocket(socket, self, services, Tracer.OFF);
  }

  /** The same with traces. */
  public static ControlServer startOnSocket(
      Path socket, Identity self, ControlServices services, Tracer tracer) {
    removeStale(socket);
    ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
    EventLoopGroup loops =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("control-socket", true), NioIoHandler.newFactory());
    Server server =
        configured(
                NettyServerBuilder.forAddress(UnixDomainSocketAddress.of(socket)),
                self,
                services,
                () -> true,
                tracer)
            .channelType(NioServerDomainSocketChannel.class)
            .bossEventLoopGroup(loops)
            .workerEventLoopGroup(loops)
            .executor(executor)
            .build();
    ControlServer started =
        new ControlServer(server, executor, Optional.of(loops), socket.toString());
    try {
      Server unused = server.start();
      // Whoever connects before this line still has to authenticate.
      Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-------"));
      return started;
    } catch (IOException failed) {
      started.close();
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "can't listen on " + socket + ": " + failed.getMessage(),
          "check that its folder exists and is writable; a path has at most 100 characters",
          failed);
    }
  }

  private static NettyServerBuilder configured(
      NettyServerBuilder builder,
      Identity self,
      ControlServices services,
      BooleanSupplier ready,
      Tracer tracer) {
    List<ServerServiceDefinition> bound =
        switch (services) {
          case MdsServices mds -> MdsMethods.bind(mds);
          case ChunkserverServices chunkserver -> List.of(chunkserver.bind());
          case VolumeHostServices host -> host.bind();
          case DiskAgentServices agent -> List.of(agent.bind());
        };
    bound.forEach(builder::addService);
    GrpcTransports.accept(builder, self.credentials().tls());
    TlsReports tlsReports = new TlsReports(self);
    VersionService versions = new VersionService();
    return builder
        .addService(new ServerSession.Service())
        .addService(new HealthService(bound, ready))
        .addService(versions.bind())
        .addService(tlsReports.bind())
        .addTransportFilter(versions.callers())
        .addTransportFilter(tlsReports.callers())
        .addTransportFilter(new ServerSession.PerConnection(self, MAX_CONNECTIONS))
        // The last interceptor runs first, so calls that the guard refuses are not observed.
        .intercept(new CallObserver(tracer, CHANGES.asMatchPredicate(), _ -> Optional.empty()))
        .intercept(versions.callers())
        .intercept(tlsReports.callers())
        .intercept(new ServerSession.Guard())
        .maxInboundMessageSize(
            services instanceof MdsServices ? MAX_MESSAGE_BYTES : MAX_COMMAND_BYTES)
        .maxConcurrentCallsPerConnection(MAX_CALLS_PER_CONNECTION)
        .permitKeepAliveTime(5, TimeUnit.SECONDS)
        .permitKeepAliveWithoutCalls(true)
        .keepAliveTime(30, TimeUnit.SECONDS)
        // Who connects and says nothing, or makes no call any more, is not kept: the next call
        // connects anew and begins with a handshake.
        .handshakeTimeout(30, TimeUnit.SECONDS)
        .maxConnectionIdle(1, TimeUnit.MINUTES);
  }

  private static void removeStale(Path socket) {
    if (!Files.exists(socket, LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    refuseOtherFile(socket);
    try (SocketChannel probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      probe.connect(UnixDomainSocketAddress.of(socket));
      throw new KurveException(
          ErrorCode.IN_USE,
          "another process is listening on " + socket,
          "stop it first, or use another folder");
    } catch (IOException nobodyThere) {
      try {
        Files.delete(socket);
      } catch (IOException failed) {
        throw new UncheckedIOException("the stale socket " + socket + " can't be removed", failed);
      }
    }
  }

  private static void refuseOtherFile(Path socket) {
    int mode;
    try {
      mode = (Integer) Files.getAttribute(socket, "unix:mode", LinkOption.NOFOLLOW_LINKS);
    } catch (IOException failed) {
      throw new UncheckedIOException(socket + " can't be inspected", failed);
    }
    if ((mode & FILE_TYPE) != SOCKET) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS,
          socket + " exists and is not a socket",
          "move it away, or name another path");
    }
  }

  /** Where it listens on TCP, with the port that it got. */
  public HostAndPort address() {
    return new HostAndPort(host, server.getPort());
  }

  /** Calls under way get two seconds. */
  @Override
  public void close() {
    try {
      if (!server.shutdown().awaitTermination(2, TimeUnit.SECONDS)) {
        boolean unused = server.shutdownNow().awaitTermination(2, TimeUnit.SECONDS);
      }
    } catch (InterruptedException interrupted) {
      Server unused = server.shutdownNow();
      Thread.currentThread().interrupt();
    }
    executor.shutdown();
    ownLoops.ifPresent(loops -> {
      var _ = loops.shutdownGracefully(0, 2, TimeUnit.SECONDS);
    });
  }
}
