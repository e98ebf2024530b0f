package io.kurve.protocol.control;

import io.grpc.Deadline;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.ServerVersion;
import io.kurve.core.security.CertificateRole;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.VersionList;
import io.kurve.protocol.v1.VersionsGrpc;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Collects the versions of a cluster's servers. A server that does not answer is left out. */
public final class VersionSurvey {
  private static final Logger LOG = LoggerFactory.getLogger(VersionSurvey.class);
  private static final int MAX_WAIT_SECONDS = 2;

  private final Identity self;

  public VersionSurvey(Identity self) {
    this.self = self;
  }

  /** Sorted by role and name. */
  public CompletionStage<List<ServerVersion>> collect(List<HostAndPort> mds, List<DiskInfo> disks) {
    return merge(mds.stream().map(address -> ask("mds", address.toString(), address)).toList())
        .thenCompose(reported -> withDisks(reported, disks));
  }

  /** Names chunkservers after their disks, and asks those that an older MDS cannot list. */
  private CompletableFuture<List<ServerVersion>> withDisks(
      List<ServerVersion> reported, List<DiskInfo> disks) {
    List<ServerVersion> known = new ArrayList<>();
    Map<String, String> versionsById = new HashMap<>();
    for (ServerVersion server : reported) {
      if (server.role().equals(Reporter.CHUNKSERVER)) {
        versionsById.put(server.name(), server.version());
      } else {
        known.add(server);
      }
    }
    List<CompletableFuture<List<ServerVersion>>> parts = new ArrayList<>();
    for (DiskInfo disk : disks) {
      String version = versionsById.get(Long.toString(disk.replica().chunkserver().value()));
      String name = disk.server() + "/" + disk.diskName();
      if (version != null) {
        known.add(new ServerVersion(Reporter.CHUNKSERVER, name, version));
      } else if (disk.state() == DiskState.ONLINE) {
        parts.add(ask(Reporter.CHUNKSERVER, name, disk.addresses().control()));
      }
    }
    parts.add(CompletableFuture.completedFuture(known));
    return merge(parts);
  }

  private CompletableFuture<List<ServerVersion>> ask(
      String role, String name, HostAndPort address) {
    ControlChannel channel =
        ControlChannel.to(
            address, CertificateRole.parse(role).orElseThrow(), self, Optional.empty());
    return channel
        .call(
            VersionsGrpc.getListVersionsMethod(),
            Nothing.getDefaultInstance(),
            Deadline.after(MAX_WAIT_SECONDS, TimeUnit.SECONDS))
        .whenComplete((_, _) -> channel.close())
        .thenApply(list -> servers(role, name, list))
        .exceptionally(thrown -> {
          if (Stages.cause(thrown) instanceof KurveException failure
              && failure.code() == ErrorCode.UNSUPPORTED) {
            return List.of(new ServerVersion(role, name, VersionService.UNREPORTED));
          }
          LOG.debug("the version of {} {} is unknown", role, name, thrown);
          return List.of();
        });
  }

  private static List<ServerVersion> servers(String role, String name, VersionList list) {
    List<ServerVersion> servers = new ArrayList<>();
    servers.add(new ServerVersion(role, name, list.getVersion()));
    for (VersionList.Server caller : list.getCallersList()) {
      servers.add(new ServerVersion(caller.getRole(), caller.getName(), caller.getVersion()));
    }
    return servers;
  }

  private static CompletableFuture<List<ServerVersion>> merge(
      List<CompletableFuture<List<ServerVersion>>> parts) {
    return CompletableFuture.allOf(parts.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ ->
            parts.stream()
                .flatMap(part -> part.join().stream())
                .distinct()
                .sorted(
                    Comparator.comparing(ServerVersion::role).thenComparing(ServerVersion::name))
                .toList());
  }
}
