package io.kurve.cli.dashboard;

import static java.time.Duration.ofSeconds;

import io.kurve.admin.Connections;
import io.kurve.cli.dashboard.Feed.Source;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Every call that the dashboard makes to the MDS. None of them changes anything.
 *
 * @param commands completes the commands in a remedy
 */
record ClusterSources(Connections.Cluster mds, UnaryOperator<String> commands) {
  /** Longer than the client's own limit, whose error names the cause. */
  private static final Duration LIMIT = ofSeconds(15);

  /** The more a call costs the cluster, the longer its interval. */
  List<Source> all() {
    return List.of(
        new Source(
            "status", ofSeconds(1), () -> Views.status(ask(mds.inspection().status()), commands)),
        new Source(
            "activity", ofSeconds(1), () -> Views.activity(ask(mds.inspection().activity()))),
        new Source("disks", ofSeconds(3), () -> each(mds.inspection().disks(), Views::disk)),
        new Source("pools", ofSeconds(3), () -> ask(mds.pools().listPools())),
        new Source(
            "scrub", ofSeconds(3), () -> Views.scrub(ask(mds.scrubbing().scrubStatus()), commands)),
        new Source("volumes", ofSeconds(5), this::volumes),
        new Source("claims", ofSeconds(5), () -> Views.claims(ask(mds.provisioning().claims()))),
        new Source("origins", ofSeconds(5), () -> Views.byId(ask(mds.snapshots().origins()))),
        new Source(
            "file_systems",
            ofSeconds(5),
            () ->
                each(
                    mds.fileSystems()
                        .listFileSystems()
                        .thenApply(all ->
                            all.stream()
                                .filter(one -> one.state() != SharedFileSystem.State.RETAINED)
                                .toList()),
                    Views::fileSystem)),
        new Source(
            "snapshots",
            ofSeconds(9),
            () -> each(mds.snapshots().listSnapshots(Optional.empty()), Views::snapshot)),
        new Source("usage", ofSeconds(29), () -> Views.usage(ask(mds.spaceUsage().usage()))));
  }

  /** One list has the recycle bin, and the other the failures of file systems. */
  private List<Views.VolumeView> volumes() {
    List<VolumeUse> volumes = ask(mds.volumes().list());
    Map<VolumeId, String> failures = new HashMap<>();
    for (Provisioned one : ask(mds.provisioning().allProvisioned())) {
      one.fileSystemFailure().ifPresent(failure -> failures.put(one.volume().id(), failure));
    }
    return volumes.stream()
        .map(use -> Views.volume(use, Optional.ofNullable(failures.get(use.volume().id()))))
        .toList();
  }

  private static <T, V> List<V> each(CompletionStage<List<T>> call, Function<T, V> view) {
    return ask(call).stream().map(view).toList();
  }

  private static <T> T ask(CompletionStage<T> call) {
    return Connections.await(call, LIMIT, "the MDS");
  }
}
