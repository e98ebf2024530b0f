package io.kurve.protocol.control;

import io.grpc.Deadline;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.ClusterInspection.DiskState;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.security.TlsState;
import io.kurve.core.security.TlsStatus;
import io.kurve.protocol.convert.TlsMessages;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.TlsInspectionGrpc;
import io.kurve.protocol.v1.TlsList;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One collection of a cluster's {@link TlsStatus} from every MDS. A new leader has heard from
 * nobody yet, so the disks and attachments in its records count as plain until they report.
 */
final class TlsSurvey {
  private static final Logger LOG = LoggerFactory.getLogger(TlsSurvey.class);
  private static final int MAX_WAIT_SECONDS = 2;

  private final Map<HostAndPort, TlsList> lists = new ConcurrentHashMap<>();

  private TlsSurvey() {}

  /** Fails if no MDS leads. */
  static CompletionStage<TlsStatus> collect(
      Map<HostAndPort, ControlChannel> mds, ClusterInspection inspection, VolumeAdmin volumes) {
    TlsSurvey survey = new TlsSurvey();
    return inspection
        .disks()
        .thenCompose(disks -> survey.askAll(mds).thenCompose(_ -> survey.status(disks, volumes)));
  }

  private CompletionStage<Void> askAll(Map<HostAndPort, ControlChannel> mds) {
    return CompletableFuture.allOf(
        mds.entrySet().stream()
            .map(server -> ask(server.getKey(), server.getValue()))
            .toArray(CompletableFuture<?>[]::new));
  }

  private CompletableFuture<Void> ask(HostAndPort address, ControlChannel channel) {
    return channel
        .call(
            TlsInspectionGrpc.getListTlsMethod(),
            Nothing.getDefaultInstance(),
            Deadline.after(MAX_WAIT_SECONDS, TimeUnit.SECONDS))
        .thenAccept(list -> lists.put(address, list))
        .exceptionally(thrown -> {
          if (Stages.cause(thrown) instanceof KurveException failure
              && failure.code() == ErrorCode.UNSUPPORTED) {
            lists.put(address, TlsList.getDefaultInstance());
          } else {
            LOG.debug("the TLS state of MDS {} is unknown", address, thrown);
          }
          return null;
        });
  }

  private CompletionStage<TlsStatus> status(List<DiskInfo> disks, VolumeAdmin volumes) {
    if (lists.isEmpty()) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE, "no MDS has reported its TLS state in time", "try again");
    }
    Map<Reporter, TlsList.Caller> callers = latestCalls();
    List<TlsStatus.Server> servers = servers(callers, disks);
    if (lists.values().stream().noneMatch(TlsList::hasReport)) {
      return CompletableFuture.completedStage(new TlsStatus(servers, List.of()));
    }
    return volumes.list().thenApply(uses -> new TlsStatus(servers, plainClients(callers, uses)));
  }

  /** A standby, or a connection that is being replaced, may know of an earlier call. */
  private Map<Reporter, TlsList.Caller> latestCalls() {
    Map<Reporter, TlsList.Caller> latest = new HashMap<>();
    lists.values().stream()
        .flatMap(list -> list.getCallersList().stream())
        .forEach(caller ->
            latest.merge(
                new Reporter(caller.getRole(), caller.getName()),
                caller,
                BinaryOperator.minBy(Comparator.comparingLong(TlsList.Caller::getAgeMillis))));
    return latest;
  }

  private List<TlsStatus.Server> servers(
      Map<Reporter, TlsList.Caller> callers, List<DiskInfo> disks) {
    List<TlsStatus.Server> servers = new ArrayList<>();
    lists.forEach((address, list) ->
        servers.add(
            new TlsStatus.Server(
                TlsStatus.MDS, address.toString(), TlsMessages.state(list.getReport()))));
    for (DiskInfo disk : disks) {
      String id = Long.toString(disk.replica().chunkserver().value());
      Optional<TlsList.Caller> caller =
          Optional.ofNullable(callers.get(new Reporter(Reporter.CHUNKSERVER, id)));
      if (caller.isPresent() || disk.state() == DiskState.ONLINE) {
        String name = disk.server() + "/" + disk.diskName();
        servers.add(
            new TlsStatus.Server(Reporter.CHUNKSERVER, name, caller.flatMap(TlsSurvey::state)));
      }
    }
    callers.forEach((reporter, caller) -> {
      if (reporter.isServer() && !reporter.role().equals(Reporter.CHUNKSERVER)) {
        servers.add(new TlsStatus.Server(reporter.role(), reporter.name(), state(caller)));
      }
    });
    servers.sort(
        Comparator.comparing(TlsStatus.Server::role).thenComparing(TlsStatus.Server::name));
    return servers;
  }

  private static Optional<TlsState> state(TlsList.Caller caller) {
    return TlsMessages.state(caller.getReport());
  }

  /** A volume host counts without attachments too, because it may have mounts. */
  private static List<String> plainClients(
      Map<Reporter, TlsList.Caller> callers, List<VolumeUse> volumes) {
    Stream<String> attached =
        volumes.stream()
            .flatMap(volume -> volume.attachments().stream())
            .filter(attachment -> attachment.state() == Attachment.State.OPEN)
            .map(Attachment::host);
    Stream<String> volumeHosts =
        callers.keySet().stream()
            .filter(reporter -> reporter.role().equals(Reporter.VOLUME_HOST))
            .map(Reporter::name);
    return Stream.concat(attached, volumeHosts)
        .distinct()
        .filter(host -> !usesTls(callers, host))
        .sorted()
        .toList();
  }

  private static boolean usesTls(Map<Reporter, TlsList.Caller> callers, String host) {
    List<TlsList.Caller> known =
        Stream.of(Reporter.VOLUME_HOST, Reporter.CLIENT)
            .flatMap(role -> Stream.ofNullable(callers.get(new Reporter(role, host))))
            .toList();
    return !known.isEmpty() && known.stream().allMatch(TlsList.Caller::getEncrypted);
  }
}
