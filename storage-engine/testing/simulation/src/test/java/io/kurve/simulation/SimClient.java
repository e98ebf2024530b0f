package io.kurve.simulation;

import io.kurve.backup.spi.ClusterAccess;
import io.kurve.client.BlockVolume;
import io.kurve.client.volume.VolumeLimits;
import io.kurve.client.volume.VolumeOpener;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.MetaserverRegistry;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.protocol.control.MdsServices;
import io.kurve.testkit.time.SeededRandom;
import io.kurve.testkit.world.SimNetwork;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** The cluster as the present life of a host sees it, with the retries of the real MDS client. */
public final class SimClient implements ClusterAccess {
  private final ClusterId id;
  private final SimThreads threads;
  private final SeededRandom random;
  private final String name;
  private final RemoteMds mds;
  private final VolumeOpener opener;
  private final Duration patience;

  SimClient(SimCluster cluster, SimHost host, Duration patience) {
    this.id = cluster.id();
    this.threads = new SimThreads(cluster.world(), host.life().orElseThrow().loop());
    this.random = cluster.world().fork();
    this.name = host.process().name() + "-" + cluster.world().events();
    this.mds = new RemoteMds(cluster, host.process());
    this.opener = host.opener(threads.loop(), mds, name, VolumeLimits.defaults());
    this.patience = patience;
  }

  public SimThreads threads() {
    return threads;
  }

  public SeededRandom random() {
    return random;
  }

  /** Differs for each life. */
  public String name() {
    return name;
  }

  String newRequestId() {
    return Long.toHexString(random.nextLong());
  }

  @Override
  public ClusterId id() {
    return id;
  }

  public FileSystems fileSystems() {
    return service(FileSystems.class, MdsServices::fileSystems);
  }

  public MetaserverRegistry metaservers() {
    return service(MetaserverRegistry.class, MdsServices::metaservers);
  }

  public Provisioning provisioning() {
    return service(Provisioning.class, MdsServices::provisioning);
  }

  @Override
  public Snapshots snapshots() {
    return service(Snapshots.class, MdsServices::snapshots);
  }

  @Override
  public VolumeAdmin volumes() {
    return service(VolumeAdmin.class, MdsServices::volumes);
  }

  @Override
  public CompletionStage<BlockVolume> open(String volumeName) {
    String request = newRequestId();
    return threads.retrying(patience, () -> opener.open(volumeName, request, TakeOver.FROM_NOBODY));
  }

  public CompletionStage<BlockVolume> openExclusively(String volumeName) {
    return opener.open(volumeName, AccessMode.EXCLUSIVE);
  }

  @Override
  public CompletionStage<Void> recordFileSystem(BlockVolume volume, Volume.Formatted fileSystem) {
    return provisioning()
        .recordFileSystem(volume.volume().id(), volume.attachment(), fileSystem, true);
  }

  private <T> T service(Class<T> type, Function<MdsServices, T> select) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) ->
                threads.retrying(
                    patience,
                    () ->
                        mds.ask(
                            SimNetwork.Kind.ONCE,
                            method.getName(),
                            services -> invoke(select.apply(services), method, arguments)))));
  }

  private static CompletionStage<Object> invoke(Object service, Method method, Object[] arguments) {
    try {
      return ((CompletionStage<?>) method.invoke(service, arguments)).thenApply(answer -> answer);
    } catch (InvocationTargetException thrown) {
      return CompletableFuture.failedStage(Objects.requireNonNull(thrown.getCause()));
    } catch (IllegalAccessException hidden) {
      throw new LinkageError(method.toString(), hidden);
    }
  }
}
