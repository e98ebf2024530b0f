package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsMode;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Rights;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.v1.Nothing;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Every role calls every method of the .proto files, on a server that has the real guard and
 * answers whatever passes it. The expectations are patterns of {@code SERVICE/METHOD}.
 */
final class MethodRightsTest extends RolesFixture {
  private static final String PACKAGE = "kurve.v1.";
  private static final String UNLISTED = "VolumeAdmin/Unlisted";
  private static final String OPENING = "Metadata/(Open|Renew|Close|Segment|Placements|Volume)";
  private static final String INSPECTION = "(ClusterInspection|Versions|TlsInspection)/.*";
  private static final String ONLY_OVER_TLS = "FileSystems/UnwrapKey";
  private static final String OF_SERVERS = "(Chunk|Meta)serverRegistry/.*|.*/ReportHost";

  @Test
  void ruleS2EveryMethodHasARow() throws IOException {
    assertThat(methods())
        .hasSizeGreaterThan(100)
        .map(method -> PACKAGE + method)
        .as("add a new method to Rights")
        .isSubsetOf(Rights.calls());
  }

  @ParameterizedTest
  @EnumSource
  void ruleS2ACertificateHasOnlyTheRightsOfItsRole(CertificateRole role) throws Exception {
    String expected =
        switch (role) {
          case ADMIN -> allBut(OF_SERVERS, "ChunkserverCommands/.*");
          case MDS -> allBut(OF_SERVERS);
          case CHUNKSERVER -> "ChunkserverRegistry/.*";
          case METASERVER ->
              anyOf(
                  "MetaserverRegistry/.*",
                  OPENING,
                  "VolumeAdmin/(List|Delete)",
                  "Provisioning/Claims",
                  "Snapshots/(SnapshotById|ChangedBlocks|CreateReader)",
                  "FileSystems/((Create|List|Delete)FileSystem|DropBlock)Snapshots?");
          case NODE ->
              anyOf(
                  OPENING,
                  "Metadata/ExchangeSyncs",
                  "VolumeAdmin/Fence",
                  "Provisioning/(Provisioned|RecordFileSystem|ReportFileSystem)",
                  "FileSystems/(FileSystemBy(Name|Id)|CurrentFileSystem|Locate|ReportHost)",
                  "(VolumeHost|Mounts)/.*");
          case CLIENT ->
              allBut(
                  OF_SERVERS,
                  "(ChunkserverCommands|ClusterRecovery|Maintenance|DiskAgent|VolumeHost|Mounts)/.*",
                  "Metadata/ExchangeSyncs",
                  "VolumeAdmin/(ChangePolicy|ConfirmClock|Drain|MasterKeys)",
                  "Provisioning/(Publish|Unpublish|AnnounceClaims|Saved?Claims|ReportFileSystem)",
                  "Pools/(Create|Set|Raise|Remove).*",
                  "Scrubbing/(ChangeScrubPolicy|StartScrub)",
                  "FormatUpgrade/UpgradeFormat");
          case DISK_AGENT -> "";
        };

    assertThat(answered(certified(role, TlsMode.REQUIRED), TlsMode.REQUIRED))
        .containsExactlyElementsOf(matching(expected));
  }

  @ParameterizedTest
  @EnumSource
  void ruleS2APlainCallerKeepsTheRightsOfEarlierReleases(Role role) throws Exception {
    String expected =
        switch (role) {
          case CLI -> allBut("(Chunk|Meta)server.*", ONLY_OVER_TLS);
          case CLIENT ->
              allBut(
                  "Chunkserver.*", "(Maintenance|DiskAgent|VolumeHost|Mounts)/.*", ONLY_OVER_TLS);
          case VOLUME_HOST -> anyOf(INSPECTION, "Metadata/.*", "FileSystems/(?!UnwrapKey).*");
          case CHUNKSERVER -> anyOf(INSPECTION, "ChunkserverRegistry/.*");
          case MDS -> anyOf(INSPECTION, "ChunkserverCommands/.*");
          case DISK_AGENT -> "";
        };

    assertThat(answered(identity(role), TlsMode.DIAL))
        .containsExactlyElementsOf(matching(expected));
  }

  @Test
  void aPlainMetaserverIsRefusedLikeOtherPlainServers() throws Exception {
    assertThat(answered(identity(Role.CLIENT), TlsMode.OPTIONAL))
        .contains("Metadata/Open")
        .noneMatch(method -> method.startsWith("MetaserverRegistry/"));
  }

  private static String anyOf(String... patterns) {
    return String.join("|", patterns);
  }

  private static String allBut(String... patterns) {
    return "(?!(" + anyOf(patterns) + ")$).*";
  }

  private static List<String> matching(String pattern) throws IOException {
    return methods().stream().filter(Pattern.compile(pattern).asMatchPredicate()).toList();
  }

  /** Without the handshake's own. */
  private static List<String> methods() throws IOException {
    List<String> methods = new ArrayList<>();
    try (Stream<Path> files = Files.list(Path.of("src/main/proto/kurve/v1"))) {
      for (Path file : files.sorted().toList()) {
        for (MatchResult service :
            find("(?ms)^service (\\w+) \\{(.*?)^}", Files.readString(file))) {
          find("\\brpc (\\w+)\\(", service.group(2))
              .forEach(rpc -> methods.add(service.group(1) + "/" + rpc.group(1)));
        }
      }
    }
    return methods.stream().filter(method -> !method.startsWith("Session/")).toList();
  }

  private static List<MatchResult> find(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().toList();
  }

  private List<String> answered(Identity caller, TlsMode serverMode) throws Exception {
    List<String> all = Stream.concat(methods().stream(), Stream.of(UNLISTED)).toList();
    HostAndPort server = serve(all, certified(CertificateRole.MDS, serverMode));
    ControlChannel channel =
        opened(ControlChannel.to(server, CertificateRole.MDS, caller, Optional.empty()));
    List<String> answered = new ArrayList<>();
    for (String method : all) {
      try {
        Deadline deadline = Deadline.after(20, TimeUnit.SECONDS);
        var _ = get(channel.call(descriptor(method), Nothing.getDefaultInstance(), deadline));
        answered.add(method);
      } catch (ExecutionException failed) {
        assertThat(failed.getCause())
            .isInstanceOfSatisfying(
                KurveException.class, why -> assertThat(why.code()).isEqualTo(ErrorCode.REFUSED));
      }
    }
    return answered;
  }

  private HostAndPort serve(List<String> methods, Identity self) throws IOException {
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(ANY_PORT.host(), 0));
    GrpcTransports.accept(builder, self.credentials().tls());
    for (String service : methods.stream().map(name -> name.split("/", 2)[0]).distinct().toList()) {
      ServerServiceDefinition.Builder echo = ServerServiceDefinition.builder(PACKAGE + service);
      methods.stream()
          .filter(method -> method.startsWith(service + "/"))
          .forEach(method ->
              echo.addMethod(
                  descriptor(method),
                  ServerCalls.asyncUnaryCall((request, reply) -> {
                    reply.onNext(request);
                    reply.onCompleted();
                  })));
      builder.addService(echo.build());
    }
    Server server =
        builder
            .addService(new ServerSession.Service())
            .addTransportFilter(new ServerSession.PerConnection(self, 1))
            .intercept(new ServerSession.Guard())
            .build()
            .start();
    AutoCloseable _ = opened(server::shutdownNow);
    return new HostAndPort(ANY_PORT.host(), server.getPort());
  }

  private static MethodDescriptor<Nothing, Nothing> descriptor(String method) {
    MethodDescriptor.Marshaller<Nothing> nothing =
        ProtoUtils.marshaller(Nothing.getDefaultInstance());
    return MethodDescriptor.newBuilder(nothing, nothing)
        .setType(MethodDescriptor.MethodType.UNARY)
        .setFullMethodName(PACKAGE + method)
        .build();
  }
}
