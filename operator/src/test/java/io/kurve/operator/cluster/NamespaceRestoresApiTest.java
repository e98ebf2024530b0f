package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.DeletionPropagation;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kurve.core.metadata.StandbyPoint;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveRestore.Phase;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Restores of whole namespaces, and standbys. */
@Tag("long")
class NamespaceRestoresApiTest extends RestoreFixture {
  private static Instant time(int run) {
    return Instant.parse("2020-01-01T00:00:00.250Z").plusSeconds(run);
  }

  /** Ends the search with a group of the claims "data" and "wal". */
  private void findGroup(int run) {
    world.podLog =
        Stream.of("data", "wal")
            .map(claim ->
                "{'namespace':'%s','name':'%s','state':'restorable','backup':{'id':'%2$s%3$d','name':'%2$s@%3$d','state':'complete','taken':'%4$s','size_bytes':2147483648,'labels':{'kurve.io/group-size':'2','kurve.io/storage-class':'%5$s'}}}"
                    .formatted(tenant, claim, run, time(run), world.name))
            .collect(Collectors.joining(",", "{'claims':[", "],'warnings':[]}"))
            .replace('\'', '"');
    if (job("claims").getStatus().getConditions().isEmpty()) {
      succeed(job("claims"), "");
    }
    passes();
  }

  private void startNextSearch() {
    world
        .admin
        .resource(job("claims"))
        .withPropagationPolicy(DeletionPropagation.BACKGROUND)
        .delete();
    passes();
  }

  private void passes() {
    for (int pass = 0; pass < 3; pass++) {
      world.backupPass();
    }
  }

  private Job copyOf(String backup) {
    return jobs().stream().filter(job -> arguments(job).contains(backup)).findFirst().orElseThrow();
  }

  private void apply(String claim, int run) {
    Job job = copyOf(claim + "@" + run);
    String volume = "standby-" + arguments(job).get(3) + "-0123";
    if (!world.engine.volumes.containsKey(volume)) {
      addVolume(volume);
    }
    world.engine.snapshot(
        Objects.requireNonNull(world.engine.volumes.get(volume)).volume().id(),
        StandbyPoint.name(time(run), "0".repeat(6), StandbyPoint.UNKNOWN_CREATION, "0".repeat(32)));
    succeed(job, "");
    passes();
  }

  private String readyMessage(Phase expected) {
    KurveRestore.Status status = restore(world.name).getStatus();
    assertThat(status.phase()).as(status.toString()).isEqualTo(expected);
    return status.conditions().getLast().message();
  }

  private boolean hasVolume() {
    return world
            .admin
            .persistentVolumes()
            .withName(claim().orElseThrow().getSpec().getVolumeName())
            .get()
        != null;
  }

  @Test
  void r4AFailedChildKeepsItsClaimAndItsRetryBindsTheSameBackup() {
    world.dying = true;
    create(world.name, "source: {namespaces: ['*']}");
    findGroup(1);
    assertThat(message(world.name, Phase.Restoring))
        .contains("all claims exist", "cannot grow", tenant + "/data (2Gi)");
    PersistentVolumeClaim first = claim().orElseThrow();

    fail(copyOf("data@1"), "kurve: the bucket is down");
    findGroup(2);
    assertThat(readyMessage(Phase.Waiting)).contains("has failed", "the bucket is down");
    world.admin.resources(KurveRestore.class).inNamespace(world.name).list().getItems().stream()
        .filter(child -> child.getStatus().phase() == Phase.Failed)
        .forEach(child -> world.admin.resource(child).delete());
    passes();
    assertThat(arguments(copyOf("data@1"))).contains(first.getSpec().getVolumeName());
    addVolume(first.getSpec().getVolumeName());
    succeed(copyOf("data@1"), "");
    passes();

    assertThat(claim().orElseThrow().getMetadata().getUid())
        .isEqualTo(first.getMetadata().getUid());
    assertThat(hasVolume()).isTrue();
  }

  @Test
  void r9APromotionStopsTheCopiesAndBindsOnlyAfterItsJob() {
    world.dying = true;
    create(world.name, "source: {namespaces: ['*']}, standby: {}");
    for (int run = 1; run <= 2; run++) {
      findGroup(run);
      apply("data", run);
      apply("wal", run);
    }
    findGroup(3);
    apply("data", 3);
    assertThat(restore(world.name).getStatus().phase()).isEqualTo(Phase.Standby);
    assertThat(world.engine.snapshots).as("the applied group, and data's newest").hasSize(3);
    assertThat(world.admin.resources(KurveRestore.class).inNamespace(world.name).list().getItems())
        .as("the times of the parent, of wal and of data")
        .map(one -> Instant.parse(one.getStatus().taken()))
        .containsExactlyInAnyOrder(time(2), time(2), time(3));

    patch(restore(world.name), "{'spec':{'promote':'Newest'}}");
    passes();
    assertThat(restore(world.name).getStatus().promotionStarted()).isNull();
    patch(restore(world.name), "{'spec':{'promote':'Now'}}");
    passes();
    List<String> promotion = arguments(job("promote"));
    assertThat(promotion).hasSize(5).contains("--as-of=" + time(2));
    assertThat(copyOf("wal@3").getSpec().getSuspend()).isTrue();
    world
        .admin
        .resources(KurveRestore.class)
        .inNamespace(world.name)
        .withLabel("kurve.io/parent-restore")
        .delete();
    passes();
    assertThat(world.engine.snapshots).as("after the children were deleted").hasSize(3);
    promotion.subList(3, 5).forEach(this::addVolume);
    passes();
    assertThat(hasVolume()).isFalse();
    succeed(job("promote"), "");
    passes();

    assertThat(hasVolume()).isTrue();
    assertThatThrownBy(() -> patch(restore(world.name), "{'spec':{'promote':null}}"))
        .hasMessageContaining("can't be changed");
  }

  private void createForeignClaim() {
    world.create(
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: wal, namespace: %s}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}}"
            .formatted(tenant));
  }

  @Test
  void r9AStandbyFollowsBesideAForeignClaimButIsPromotedOnlyWithoutIt() {
    createForeignClaim();
    create(world.name, "source: {namespaces: ['*']}, standby: {}");
    for (int run = 1; run <= 2; run++) {
      findGroup(run);
      apply("data", run);
      apply("wal", run);
    }
    assertThat(readyMessage(Phase.Waiting))
        .contains("2 of 2 claims are ready", tenant + "/wal exists");
    assertThat(copyOf("wal@2").getMetadata().getLabels()).containsKey("kurve.io/standby-update");

    patch(restore(world.name), "{'spec':{'promote':'Now'}}");
    passes();
    assertThat(readyMessage(Phase.Waiting)).contains("cannot be promoted");
    assertThat(jobs()).noneMatch(job -> arguments(job).contains("promote"));

    var foreign = world.admin.persistentVolumeClaims().inNamespace(tenant).withName("wal");
    patch(foreign.get(), "{'metadata':{'finalizers':null}}");
    foreign.delete();
    passes();
    assertThat(foreign.require().getSpec().getVolumeName()).startsWith("restore-");
    assertThat(arguments(job("promote"))).contains("--as-of=" + time(2));
  }

  @Test
  void aFailedSearchStaysInTheStatusUntilOneSucceeds() {
    create(world.name, "source: {namespaces: ['*']}, standby: {}");
    findGroup(1);
    apply("data", 1);
    apply("wal", 1);

    startNextSearch();
    fail(job("claims"), "kurve: the bucket is down");
    passes();
    startNextSearch();
    assertThat(readyMessage(Phase.Standby)).contains("the bucket is down");

    findGroup(1);
    assertThat(readyMessage(Phase.Standby)).doesNotContain("the bucket is down");
  }

  @Test
  void r1NoMemberIsRestoredBesideAClaimOfAnotherInstant() {
    createForeignClaim();
    create(world.name, "source: {namespaces: ['*']}");

    findGroup(1);

    assertThat(message(world.name, Phase.Waiting))
        .contains("has not created claim " + tenant + "/wal");
    assertThat(jobs()).noneMatch(job -> arguments(job).contains("restore"));
  }

  @Test
  void aTenantAndContradictoryFieldsAreRefused() {
    create(tenant, "source: {namespaces: ['*']}");
    assertThat(message(tenant, Phase.Failed)).contains("can't have source.namespaces");
    assertThat(jobs()).isEmpty();

    Map.of(
            "source: {}",
            "either claim or namespaces",
            "source: {claim: a}, standby: {}",
            "standby needs",
            "source: {namespaces: [a]}, promote: Now",
            "promote needs",
            "source: {namespaces: [a], namespace: a}",
            "need claim")
        .forEach((spec, text) ->
            assertThatThrownBy(() -> create(world.name, spec)).hasMessageContaining(text));
  }
}
