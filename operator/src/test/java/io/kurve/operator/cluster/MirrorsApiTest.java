package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.volume.VolumeCache;
import io.kurve.testkit.log.Conditions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class MirrorsApiTest extends WorldFixture {
  /** More than one round may write. */
  private static final int MANY = 120;

  @Test
  void aFailedFileSystemIsAConditionAndOneEventOnTheVolumeAndItsClaim() {
    ready();
    world.create(
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: %s, namespace: default}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}"
            .formatted(world.name));
    world.create(
        "{apiVersion: v1, kind: PersistentVolume, metadata: {name: %1$s}, spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, claimRef: {name: %1$s, namespace: default, uid: '%2$s'}, csi: {driver: csi.kurve.io, volumeHandle: x}}}"
            .formatted(
                world.name,
                world
                    .admin
                    .persistentVolumeClaims()
                    .inNamespace("default")
                    .withName(world.name)
                    .require()
                    .getMetadata()
                    .getUid()));
    Provisioned well = world.engine.made(new NewVolume(world.name, 1 << 30, 512, false));
    world.engine.volumes.put(
        world.name,
        new Provisioned(
            well.use(),
            Optional.empty(),
            false,
            0,
            List.of(),
            Optional.of("xfs has shut down on a")));
    world.mirrorRound();
    world.mirrorRound();

    assertThat(reason()).isEqualTo(Reason.FileSystemFailed);
    assertThat(
            world
                .admin
                .v1()
                .events()
                .inNamespace("default")
                .withField("involvedObject.name", world.name)
                .withField("reason", "FileSystemFailed")
                .list()
                .getItems())
        .allMatch(event -> event.getMessage().contains("xfs has shut down on a"))
        .map(event -> event.getInvolvedObject().getKind())
        .containsExactlyInAnyOrder("KurveVolume", "PersistentVolumeClaim");

    world.engine.volumes.put(world.name, well);
    world.mirrorRound();
    assertThat(reason()).isEqualTo(Reason.AsWanted);
  }

  @Test
  void aSharedFileSystemKeepsItsRowBesideAVolumeOfItsNameAndCanBeTakenOver() {
    ready();
    world.engine.serve(
        70,
        world.name,
        Optional.empty(),
        new SharedFileSystem.Session(1, "b", Duration.ofMinutes(2)),
        new SharedFileSystem.Session(2, "a", Duration.ZERO));
    world.mirrorRound();
    world.engine.volumes.put(
        "v", world.engine.made(new NewVolume(world.name, 1 << 30, 512, false)));
    world.mirrorRound();

    assertThat(
            world
                .admin
                .resources(KurveVolume.class)
                .withLabel(KurveVolume.MIRROR, world.name)
                .list()
                .getItems())
        .map(KurveVolume::getStatus)
        .map(status ->
            "%s %s %s %s"
                .formatted(status.kind(), status.size(), status.used(), status.attachedTo()))
        .containsExactly("SharedFileSystem 1Gi 8Mi a,b", "BlockVolume 1Gi 3Mi null");
    assertThat(reason()).isEqualTo(Reason.HostSilent);

    world.patch(
        KurveVolume.class,
        world.name,
        "{'metadata':{'labels':{'kurve.io/mirror-of':null}},'spec':{'deletionPolicy':'Delete'}}");
    world.userVolumes().reconcile(world.name);
    assertThat(world.userVolumes().release(world.name)).isTrue();
    assertThat(world.engine.fileSystems).isEmpty();
    assertThat(world.engine.volumes).containsOnlyKeys("v");
  }

  @Test
  void aPoolsHealthReachesItsVolumesLateAHundredAtATimeAndWithoutEvents() {
    ready();
    world.engine.pools.put("other", FailureDomain.SERVER);
    world.engine.volumes.put(
        "other", world.engine.made(new NewVolume(world.name, 1 << 30, 512, false, "other")));
    addVolumes(MANY);

    setHealth(Health.STALLED);
    assertThat(writesOfRounds(1)).as("during an election").isEmpty();
    setHealth(Health.DEGRADED);
    assertThat(writesOfRounds(17)).as("in the first three minutes").isEmpty();
    assertThat(writesOfRounds(1)).hasSize(100).allMatch(line -> line.endsWith("/status"));
    assertThat(writesOfRounds(2)).hasSize(MANY - 100).allMatch(line -> line.endsWith("/status"));
    assertThat(count(Reason.Degraded)).isEqualTo(MANY);
    assertThat(reason()).as("in another pool").isEqualTo(Reason.AsWanted);

    world.restartOperatorIn(Optional.empty());
    assertThat(writesOfRounds(1)).as("by a new operator").isEmpty();

    setHealth(Health.STALLED);
    assertThat(writesOfRounds(5)).hasSize(MANY);
    assertThat(count(Reason.Stalled)).isEqualTo(MANY);
    assertThat(reason()).as("in another pool").isEqualTo(Reason.AsWanted);

    setHealth(Health.OK);
    assertThat(writesOfRounds(2)).hasSize(MANY);
    assertThat(count(Reason.AsWanted)).isEqualTo(MANY + 1);
  }

  @Test
  void busyVolumesTakeTurnsAndHoldUpNoOtherChange() {
    ready();
    addVolumes(MANY);

    world.engine.usedBytesPerVolume = Optional.of(4L << 20);
    assertThat(writesOfRounds(1)).hasSize(100);
    world.engine.usedBytesPerVolume = Optional.of(5L << 20);
    world.engine.volumes.put(
        "new", world.engine.made(new NewVolume(world.name, 1 << 30, 512, false)));
    assertThat(writesOfRounds(1)).as("with the new mirror and its status").hasSize(102);
    assertThat(world.volumes()).map(one -> one.getStatus().used()).containsOnly("4Mi", "5Mi");

    world.engine.usedBytesPerVolume = Optional.empty();
    assertThat(writesOfRounds(1)).as("after an incomplete survey").isEmpty();
  }

  @Test
  void aUsersVolumeCausesNoSurveyOfItsOwn() {
    ready();
    world.create(
        "{apiVersion: kurve.io/v1alpha1, kind: KurveVolume, metadata: {name: %1$s}, spec: {pool: %1$s, size: 32Mi}}"
            .formatted(world.name));
    world.userVolumes().reconcile(world.name);
    world.mirrorRound();
    world.userVolumes().reconcile(world.name);

    assertThat(world.engine.usageSurveys).isOne();
    assertThat(world.volumes()).map(one -> one.getStatus().used()).containsExactly("3Mi");
  }

  @Test
  void aUsersVolumeShowsAStallWhileTheVolumesCannotBeListed() {
    ready();
    world.create(
        "{apiVersion: kurve.io/v1alpha1, kind: KurveVolume, metadata: {name: %1$s}, spec: {pool: %1$s, size: 32Mi}}"
            .formatted(world.name));
    world.userVolumes().reconcile(world.name);
    world.engine.beforeVolumeList =
        () -> {
          throw new KurveException(ErrorCode.UNAVAILABLE, "the list took too long", "");
        };

    setHealth(Health.STALLED);
    writesOfRounds(5);
    world.userVolumes().reconcile(world.name);

    assertThat(reason()).isEqualTo(Reason.Stalled);
  }

  @Test
  void anOutdatedCacheOrARefusalSkipsOnlyThatMirror() {
    ready();
    addVolumes(6);
    List<KurveVolume> cached = new ArrayList<>(world.volumes());
    cached.removeIf(one -> Owned.name(one).equals(nameOf(0)));
    world.patch(KurveVolume.class, nameOf(1), "{'metadata':{'labels':{'changed':'yes'}}}");
    world.admin.resources(KurveVolume.class).withName(nameOf(2)).delete();
    world.patch(KurveVolume.class, nameOf(3), "{'metadata':{'labels':null}}");
    world.engine.volumes.remove(nameOf(3));
    world.forbidden = line -> line.contains(nameOf(4));
    world.engine.usedBytesPerVolume = Optional.of(4L << 20);

    world.mirrorRound(cached);

    assertThat(world.volumes())
        .map(one -> Owned.name(one) + " " + one.getStatus().used())
        .containsExactly(
            nameOf(0) + " 3Mi",
            nameOf(1) + " 3Mi",
            nameOf(3) + " 3Mi",
            nameOf(4) + " 3Mi",
            nameOf(5) + " 4Mi");
    assertThat(cached).map(one -> one.getStatus().used()).containsOnly("3Mi");
  }

  @Test
  void theCacheFollowsKubernetesAndTheMirrorsOfADeletedClusterGo() {
    ready();
    addVolumes(2);
    try (VolumeCache cache = new VolumeCache(world.admin)) {
      awaitSize(cache, 2);
      List<KurveVolume> cached = cache.objects().orElseThrow();
      assertThat(cached.getFirst().getMetadata().getManagedFields()).isEmpty();

      world.patch(KurveCluster.class, world.name, "{'metadata':{'finalizers':null}}");
      world.admin.resource(world.cluster()).delete();
      String takenOver = Owned.name(cached.getFirst());
      world.patch(KurveVolume.class, takenOver, "{'metadata':{'labels':null}}");
      world.mirrorRound(cached);

      awaitSize(cache, 1);
      assertThat(world.volumes()).map(Owned::name).containsExactly(takenOver);
    }
  }

  @Test
  void aClusterThatCannotBeOpenedHoldsUpNoOtherWork() {
    ready();
    world.create(
        "{apiVersion: kurve.io/v1alpha1, kind: KurveVolume, metadata: {name: %1$s, labels: {%2$s: deleted}}, spec: {pool: deleted, size: 32Mi}}"
            .formatted(world.name, KurveVolume.MIRROR));
    world.forbidden = line -> line.contains("/secrets/");

    world.mirrorRound();

    assertThat(world.volumes()).isEmpty();
  }

  private static void awaitSize(VolumeCache cache, int size) {
    Conditions.await(
        "the cache has " + size + " objects",
        Duration.ofMinutes(2),
        () -> cache.objects().map(List::size).equals(Optional.of(size)));
  }

  private String nameOf(int volume) {
    return world.name + "-" + volume;
  }

  private void addVolumes(int count) {
    for (int i = 0; i < count; i++) {
      world.engine.volumes.put(
          nameOf(i), world.engine.made(new NewVolume(nameOf(i), 1 << 30, 512, false)));
    }
    world.mirrorRound();
  }

  private void setHealth(Health health) {
    world.engine.poolHealth.put(Pool.DEFAULT, health);
    world.engine.troubles =
        health == Health.OK
            ? List.of()
            : List.of(new ClusterInspection.Reason("COPYSET_DEGRADED", "copyset-1", "", ""));
  }

  private List<String> writesOfRounds(int rounds) {
    return world
        .requestsOf(() -> IntStream.range(0, rounds).forEach(_ -> world.mirrorRound()))
        .stream()
        .filter(line -> !line.startsWith("GET "))
        .toList();
  }

  private long count(Reason reason) {
    return world.volumes().stream()
        .filter(one -> one.getStatus().conditions().getFirst().reason() == reason)
        .count();
  }

  private Reason reason() {
    return world
        .admin
        .resources(KurveVolume.class)
        .withName(world.name)
        .get()
        .getStatus()
        .conditions()
        .getFirst()
        .reason();
  }
}
