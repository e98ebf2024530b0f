package io.kurve.csi.controller;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Pools;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Snapshots.CloneOrigin;
import io.kurve.core.metadata.Snapshots.NewClone;
import io.kurve.core.metadata.Snapshots.Source;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.metadata.VolumeHostService;
import io.kurve.core.metadata.VolumeSync;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.FakeFileSystems;
import io.kurve.testkit.volume.VolumeFixture;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** An MDS with volumes, snapshots and clones. As in the real one, a request id creates once. */
final class FakeSnapshots {

  static final ClusterId CLUSTER = new ClusterId(new UUID(1, 1));
  static final Instant NOW = Instant.ofEpochSecond(1_000, 7);

  final FakeFileSystems fileSystems = new FakeFileSystems();
  final List<Volume> volumes = new ArrayList<>();
  final List<Snapshot> snapshots = new ArrayList<>();
  final List<NewClone> clones = new ArrayList<>();

  /** By call. Each runs once, after the call has taken effect and before its answer. */
  final Map<String, Runnable> after = new HashMap<>();

  private final Map<String, List<Snapshot>> snapshotRequests = new HashMap<>();
  private final Map<String, Volume> cloneRequests = new HashMap<>();
  private long lastId;

  FakeSnapshots() {
    fileSystems.blockSnapshots = (ids, group) -> take(ids, "member", group);
  }

  List<Cluster> clusters() {
    return List.of(
        new Cluster(
            "kurve",
            CLUSTER,
            port(Provisioning.class),
            port(VolumeAdmin.class),
            port(Snapshots.class),
            port(Pools.class),
            () -> port(VolumeHostService.class),
            fileSystems.shared()));
  }

  /** Adds a volume of 1 GiB with xfs, and returns its handle. */
  String volume() {
    return volume(1L << 30, "xfs");
  }

  String volume(long sizeBytes, String fileSystem) {
    volumes.add(
        VolumeFixture.builder()
            .id(new VolumeId(++lastId))
            .name("v" + lastId)
            .sizeBytes(sizeBytes)
            .logicalBlockBytes(512)
            .formatted(Optional.of(new Volume.Formatted(fileSystem, "uuid")))
            .build());
    return CLUSTER + ":" + lastId;
  }

  void answerOnce(String call, ErrorCode code) {
    after.put(
        call,
        () -> {
          throw new KurveException(code, "the MDS's cause", "the MDS's remedy");
        });
  }

  private <T> T port(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) ->
                CompletableFuture.supplyAsync(
                    () -> {
                      Object answer = answer(method.getName(), arguments);
                      Optional.ofNullable(after.remove(method.getName())).ifPresent(Runnable::run);
                      return answer;
                    },
                    Runnable::run)));
  }

  private @Nullable Object answer(String call, Object[] arguments) {
    return switch (call) {
      case "room" -> 0L;
      case "syncVolumes" -> VolumeSync.Progress.COMPLETE;
      case "info" -> use(one(volumes, volume -> volume.name().equals(arguments[0])));
      case "provisioned" ->
          new Provisioned(use(byId(arguments[0])), Optional.empty(), false, 0, List.of());
      case "originOf" ->
          Optional.of(new CloneOrigin("origin", Optional.empty()))
              .filter(_ -> cloneRequests.containsValue(byId(arguments[0])));
      case "snapshotById" -> one(snapshots, snapshot -> snapshot.id().equals(arguments[0]));
      case "listSnapshots" ->
          snapshots.stream()
              .filter(one -> ((Optional<?>) arguments[0]).map(one.volume()::equals).orElse(true))
              .toList();
      case "deleteSnapshot" -> {
        snapshots.removeIf(snapshot -> snapshot.id().equals(arguments[0]));
        yield null;
      }
      case "createSnapshots" -> {
        List<?> ids = (List<?>) arguments[1];
        List<Snapshot> taken =
            snapshotRequests.computeIfAbsent(
                (String) arguments[0],
                _ -> take(ids, (String) arguments[2], (Boolean) arguments[3]));
        if (!taken.stream().map(Snapshot::volume).toList().equals(ids)) {
          throw new KurveException(ErrorCode.ALREADY_EXISTS, "taken of other volumes", "");
        }
        yield taken;
      }
      case "provision" -> {
        volumes.add(
            VolumeFixture.from((NewVolume) arguments[1]).id(new VolumeId(++lastId)).build());
        yield volumes.getLast();
      }
      case "cloneVolume" ->
          cloneRequests.computeIfAbsent((String) arguments[0], _ -> add((NewClone) arguments[1]));
      default -> throw new AssertionError(call + " is not expected");
    };
  }

  private List<Snapshot> take(List<?> ids, String name, boolean grouped) {
    Optional<Snapshot.Group> group =
        Optional.of(new Snapshot.Group(new SnapshotId(lastId + 1), name)).filter(_ -> grouped);
    return take(ids, name, group);
  }

  private List<Snapshot> take(List<?> ids, String name, Optional<Snapshot.Group> group) {
    List<Snapshot> taken = new ArrayList<>();
    for (Object id : ids) {
      Volume volume = byId(id);
      taken.add(
          new Snapshot(
              new SnapshotId(++lastId),
              volume.id(),
              volume.name(),
              name,
              volume.sizeBytes(),
              volume.logicalBlockBytes(),
              volume.formatted(),
              NOW,
              group,
              Optional.empty(),
              volume.masterKey()));
    }
    snapshots.addAll(taken);
    return taken;
  }

  private Volume add(NewClone clone) {
    if (volumes.stream().anyMatch(volume -> volume.name().equals(clone.name()))) {
      throw new KurveException(ErrorCode.ALREADY_EXISTS, "the name is in use", "");
    }
    clones.add(clone);
    volumes.add(
        VolumeFixture.builder()
            .id(new VolumeId(++lastId))
            .name(clone.name())
            .sizeBytes(clone.sizeBytes().orElseThrow())
            .shared(clone.shared().orElseThrow())
            .logicalBlockBytes(clone.shared().orElseThrow() && !clone.migratable() ? 4096 : 512)
            .masterKey(
                switch (clone.source()) {
                  case Source.OfVolume(var id) -> byId(id).masterKey();
                  case Source.OfSnapshot(var id) ->
                      one(snapshots, snapshot -> snapshot.id().equals(id)).masterKey();
                })
            .build());
    return volumes.getLast();
  }

  private Volume byId(Object id) {
    return one(volumes, volume -> volume.id().equals(id));
  }

  private static VolumeUse use(Volume volume) {
    return new VolumeUse(volume, List.of(), Optional.empty(), Optional.empty());
  }

  private static <T> T one(List<T> all, Predicate<T> which) {
    return all.stream()
        .filter(which)
        .findFirst()
        .orElseThrow(() -> new KurveException(ErrorCode.NOT_FOUND, "does not exist", ""));
  }
}
