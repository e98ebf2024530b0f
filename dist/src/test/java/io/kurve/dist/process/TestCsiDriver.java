package io.kurve.dist.process;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kurve.admin.ClusterFile;
import io.kurve.csi.v1.ControllerGrpc;
import io.kurve.csi.v1.NodeGrpc;
import io.kurve.protocol.control.ClusterContact;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A CSI controller and a node plugin for a playground's host-1. The test plays the kubelet. */
final class TestCsiDriver implements AutoCloseable {
  private final Path folder;
  private final List<String> variables;
  private final EventLoopGroup loops =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final List<Shell.Running> processes = new ArrayList<>();
  private final List<ManagedChannel> channels = new ArrayList<>();

  /**
   * @param variables NAME=VALUE, for both processes
   */
  TestCsiDriver(TestPlayground playground, Path folder, String... variables) throws Exception {
    this.folder = folder;
    this.variables = List.of(variables);
    ClusterFile cluster = ClusterFile.read(playground.directory().resolve(ClusterFile.NAME));
    Files.writeString(
        Files.createDirectory(folder.resolve("clusters")).resolve("kurve"),
        new ClusterContact(
                cluster.cluster(),
                Files.readString(cluster.credentials().key().orElseThrow()).strip(),
                cluster.mds())
            .toText());
    Files.createSymbolicLink(
        Files.createDirectory(folder.resolve(cluster.cluster().toString())).resolve("host.sock"),
        playground.directory().resolve("host-1/run/api.sock"));
    Files.createDirectory(kubelet());
    Shell.run("mount", "--make-shared", "-t", "tmpfs", "kubelet", kubelet().toString()).ok();
  }

  Path kubelet() {
    return folder.resolve("kubelet");
  }

  ControllerGrpc.ControllerBlockingStub startController() throws Exception {
    return ControllerGrpc.newBlockingStub(start("controller.sock"));
  }

  NodeGrpc.NodeBlockingStub startNode() throws Exception {
    return NodeGrpc.newBlockingStub(
        start(
            "node.sock",
            "--node",
            "host-1",
            "--state-dir",
            folder.toString(),
            "--registration",
            kubelet().resolve("plugins_registry/reg.sock").toString()));
  }

  private ManagedChannel start(String name, String... more) throws Exception {
    Path socket = folder.resolve(name);
    List<String> command =
        new ArrayList<>(List.of("env", "JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1"));
    command.addAll(variables);
    command.addAll(List.of(Shell.ROOT.resolve("kurve").toString(), "csi"));
    command.addAll(List.of("--socket", socket.toString(), "--metrics", "127.0.0.1:0"));
    command.addAll(List.of("--clusters", folder + "/clusters", "--volumes-per-node", "5"));
    command.addAll(List.of(more));
    Shell.Running running = Shell.start(command.toArray(String[]::new));
    processes.add(running);
    Deadline.await(
        name + " listens",
        () ->
            !running.process().isAlive()
                || Files.readString(running.err()).contains("is listening on"));
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(UnixDomainSocketAddress.of(socket))
            .channelType(NioDomainSocketChannel.class)
            .eventLoopGroup(loops)
            .overrideAuthority("localhost")
            .usePlaintext()
            .build();
    channels.add(channel);
    return channel;
  }

  /** The standard error of all its processes. */
  List<String> log() throws Exception {
    List<String> lines = new ArrayList<>();
    for (Shell.Running running : processes) {
      lines.addAll(Files.readAllLines(running.err()));
    }
    return lines;
  }

  @Override
  public void close() throws Exception {
    channels.forEach(ManagedChannel::shutdownNow);
    loops.shutdownGracefully(0, 2, TimeUnit.SECONDS).await();
    for (Shell.Running running : processes) {
      Shell.end(running);
    }
    Shell.run("umount", "--recursive", kubelet().toString()).ok();
  }
}
