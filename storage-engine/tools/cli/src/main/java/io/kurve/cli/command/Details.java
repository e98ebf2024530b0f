package io.kurve.cli.command;

import io.kurve.admin.Connections;
import io.kurve.cli.output.Console;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.ScrubStatus;
import io.kurve.core.metadata.ServerVersion;
import io.kurve.core.metadata.Snapshots.CloneOrigin;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.security.TlsStatus;
import io.kurve.core.unit.ByteSize;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Facts that add to a command's result and must never fail the command. A failure is reported on
 * standard error, and no further fact is requested, so that a command waits at most once. An MDS
 * that predates a call has no snapshots or clones, and runs format 1.
 */
final class Details {
  /** The MDS waits for the copysets for 2 s. */
  private static final Duration LIMIT = Duration.ofSeconds(5);

  private static final SpaceUsage.Report NO_USAGE = new SpaceUsage.Report(Map.of(), Map.of());

  private final Connections.Cluster servers;
  private final Console console;
  private boolean failed;

  Details(Connections.Cluster servers, Console console) {
    this.servers = servers;
    this.console = console;
  }

  /** With the origin, but without the space, which can take seconds to collect. */
  VolumeView view(Volume volume, List<Attachment> attachments) {
    return VolumeView.of(volume, attachments, origin(volume), Optional.empty());
  }

  /** With the origin and the space. */
  List<VolumeView> views(List<VolumeUse> volumes) {
    // Origins first: they must not be left out because the space is unknown.
    Map<VolumeId, CloneOrigin> origins = origins(volumes);
    Map<VolumeId, SpaceUsage.OfVolume> usage = usage().volumes();
    return volumes.stream()
        .map(use ->
            VolumeView.of(
                use.volume(),
                use.attachments(),
                Optional.ofNullable(origins.get(use.volume().id())),
                Optional.ofNullable(usage.get(use.volume().id()))))
        .toList();
  }

  SpaceUsage.Report usage() {
    return ask("the used space", () -> servers.spaceUsage().usage(), NO_USAGE).orElse(NO_USAGE);
  }

  Optional<Integer> snapshotCount(VolumeId volume) {
    return ask(
        "the number of snapshots",
        () -> servers.snapshots().listSnapshots(Optional.of(volume)).thenApply(List::size),
        0);
  }

  Optional<ClusterFormat> format() {
    return ask(
        "the cluster's format",
        () -> servers.formatUpgrade().format(),
        new ClusterFormat(ClusterFormat.FIRST, ClusterFormat.FIRST));
  }

  List<ServerVersion> versions() {
    return ask("the version of each server", servers::versions, List.<ServerVersion>of())
        .orElse(List.of());
  }

  Optional<TlsView> tls() {
    return ask("the state of TLS", servers::tlsStatus, TlsStatus.OFF)
        .map(status -> TlsView.of(status, Instant.now()));
  }

  /** Findings that leave the cluster healthy. */
  List<Reason> notices() {
    List<Reason> ofScrub =
        ask(
                "the scrub's status",
                () -> servers.scrubbing().scrubStatus().thenApply(ScrubStatus::notices),
                List.<Reason>of())
            .orElse(List.of());
    List<Reason> ofPools =
        ask("the pools", () -> servers.pools().listPools(), List.<Pool>of())
            .orElse(List.of())
            .stream()
            .flatMap(pool -> pool.spreadNotice().stream())
            .toList();
    return Stream.of(ofScrub, fileSystemNotices(Optional.empty()), ofPools)
        .flatMap(List::stream)
        .toList();
  }

  List<Reason> fileSystemNotices(Optional<String> fileSystem) {
    return ask(
            "the notices about file systems",
            () -> servers.fileSystems().fileSystemNotices(fileSystem),
            List.<Reason>of())
        .orElse(List.of());
  }

  private Map<VolumeId, CloneOrigin> origins(List<VolumeUse> volumes) {
    if (volumes.size() == 1) {
      Volume only = volumes.getFirst().volume();
      return origin(only).map(origin -> Map.of(only.id(), origin)).orElse(Map.of());
    }
    return ask("the origin of each clone", () -> servers.snapshots().origins(), Map.of())
        .orElse(Map.of());
  }

  private Optional<CloneOrigin> origin(Volume volume) {
    if (volume.state() != Volume.State.ACTIVE) {
      return Optional.empty();
    }
    return ask(
            "the origin of " + volume.name(),
            () -> servers.snapshots().originOf(volume.id()),
            Optional.<CloneOrigin>empty())
        .flatMap(origin -> origin);
  }

  /**
   * @param none the answer if the MDS predates the call, or if the volume has just been deleted
   */
  private <T> Optional<T> ask(String what, Supplier<CompletionStage<T>> call, T none) {
    if (failed) {
      return Optional.empty();
    }
    try {
      return Optional.of(Connections.await(call.get(), LIMIT, "the MDS"));
    } catch (KurveException failure) {
      if (failure.code() == ErrorCode.UNSUPPORTED || failure.code() == ErrorCode.NOT_FOUND) {
        return Optional.of(none);
      }
      failed = true;
      console.progress(what + " is unknown: " + failure.text());
      return Optional.empty();
    }
  }

  static String sizeText(Optional<Long> bytes) {
    return bytes.map(known -> new ByteSize(known).toHuman()).orElse("unknown");
  }
}
