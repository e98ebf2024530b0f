package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.DeletionPropagation;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.Namespace;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.kurve.core.metadata.ClaimHolds;
import io.kurve.operator.api.Condition;
import io.kurve.operator.api.KurveRestore;
import io.kurve.operator.api.KurveRestore.Phase;
import io.kurve.operator.backup.Restores;
import io.kurve.operator.reconcile.Secrets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Restores of whole namespaces, and standbys. */
@Tag("long")
class NamespaceRestoresApiTest extends NamespaceRestoreFixture {
  private String skipped(String claim) {
    return "{'namespace':'%s','name':'%s','state':'skipped'}".formatted(tenant, claim);
  }

  private Condition condition(String type) {
    return restore(world.name).getStatus().conditions().stream()
        .filter(one -> one.type().equals(type))
        .findFirst()
        .orElseThrow();
  }

  /** Whether the CSI controller would refuse the claim a volume. */
  private boolean isHeld(String claim) {
    return isHeld(claim, "pvc-1");
  }

  private boolean isHeld(String claim, String volume) {
    return Secrets.find(world.context, DriverContacts.ADMIN_SECRET)
        .map(secret -> Secrets.texts(secret).get(ClaimHolds.FILE))
        .map(ClaimHolds::parse)
        .orElse(ClaimHolds.NONE)
        .find(world.name, tenant, claim, volume)
        .isPresent();
  }

  /** Runs the message's command that lets the restore go on without a claim. */
  private void skipAsTold(String message) {
    Matcher command =
        Pattern.compile(
                "`kubectl --namespace " + world.name + " annotate kurverestore/undo (\\S+)=(\\S+)`")
            .matcher(message);
    assertThat(command.find()).as(message).isTrue();
    patch(
        restore(world.name),
        "{'metadata':{'annotations':{'%s':'%s'}}}".formatted(command.group(1), command.group(2)));
    passes();
  }

  private Resource<PersistentVolumeClaim> claim(String name) {
    return world.admin.persistentVolumeClaims().inNamespace(tenant).withName(name);
  }

  private void deleteClaim(String name) {
    patch(claim(name).require(), "{'metadata':{'finalizers':null}}");
    claim(name).delete();
    passes();
  }

  /** As Kubernetes does once the PersistentVolume exists. */
  private void bindData() {
    PersistentVolumeClaim claim = claim().orElseThrow();
    claim.getStatus().setPhase("Bound");
    world.admin.resource(claim).updateStatus();
    passes();
  }

  private void finishPromotionOfData() {
    addVolume(arguments(job("promote")).getLast());
    succeed(job("promote"), "");
    passes();
    bindData();
  }

  private void deleteChild(String claim) {
    world.admin.resources(KurveRestore.class).inNamespace(world.name).list().getItems().stream()
        .filter(child -> claim.equals(child.getSpec().source().claim()))
        .forEach(child -> world.admin.resource(child).delete());
    passes();
  }

  private void deleteJob(String verb) {
    world.admin.resource(job(verb)).withPropagationPolicy(DeletionPropagation.BACKGROUND).delete();
    passes();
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
    assertThat(condition("Promotable").holds()).isFalse();

    patch(restore(world.name), "{'spec':{'promote':'Now'}}");
    passes();
    assertThat(readyMessage(Phase.Waiting)).contains("cannot be promoted");
    assertThat(jobs()).noneMatch(job -> arguments(job).contains("promote"));

    deleteClaim("wal");
    assertThat(claim("wal").require().getSpec().getVolumeName()).startsWith("restore-");
    assertThat(arguments(job("promote"))).contains("--as-of=" + time(2));
  }

  @Test
  void r4ANewClaimOfAStandbyWaitsAndIsAdoptedWithItsFirstBackup() {
    create(world.name, "source: {namespaces: [%s]}, standby: {}".formatted(tenant));
    assertThat(isHeld("wal")).isTrue();
    world.create(
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: wal, namespace: %s}, spec: {storageClassName: %s, accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}}"
            .formatted(tenant, world.name));

    findGroup(1);
    apply("data", 1);
    apply("wal", 1);

    assertThat(claim("wal").require().getSpec().getVolumeName()).startsWith("restore-");
    assertThat(readyMessage(Phase.Standby)).isEqualTo("2 of 2 claims are ready for a promotion");
    assertThat(condition("Promotable").holds()).isTrue();
    world.admin.resource(restore(world.name)).delete();
    passes();
    assertThat(isHeld("wal")).isFalse();
  }

  @Test
  void theControllersPodChangesWithTheHoldsSoThatItsKubeletRefreshesThem() {
    world.create(
        "{apiVersion: v1, kind: Pod, metadata: {name: csi, namespace: %s, labels: {app.kubernetes.io/name: kurve, app.kubernetes.io/component: csi-controller}}, spec: {containers: [{name: kurve, image: kurve}]}}"
            .formatted(world.name));
    Supplier<String> version =
        () ->
            world
                .admin
                .pods()
                .inNamespace(world.name)
                .withName("csi")
                .require()
                .getMetadata()
                .getResourceVersion();
    String before = version.get();

    create(world.name, "source: {namespaces: [%s]}".formatted(tenant));
    String searching = version.get();
    passes();
    assertThat(isHeld("other")).isTrue();
    assertThat(version.get()).isEqualTo(searching).isNotEqualTo(before);

    findGroup(1);
    assertThat(isHeld("other")).isFalse();
    assertThat(version.get()).isNotEqualTo(searching);
  }

  @Test
  void aStandbyHoldsNoEphemeralClaim() {
    createForeignClaim();
    world.create(
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: job-tmp, namespace: %s, ownerReferences: [{apiVersion: v1, kind: Pod, name: job, uid: '1', controller: true}]}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 2Gi}}}}"
            .formatted(tenant));
    create(world.name, "source: {namespaces: [%s]}, standby: {}".formatted(tenant));

    for (String pattern : List.of(tenant, tenant + "*")) {
      patch(restore(world.name), "{'spec':{'source':{'namespaces':['%s']}}}".formatted(pattern));
      passes();
      assertThat(
              Stream.of("job-tmp", "wal")
                  .filter(
                      name -> isHeld(name, "pvc-" + claim(name).require().getMetadata().getUid())))
          .containsExactly("wal");
    }
  }

  @Test
  void r4ASkippedClaimIsNamedAndHeldUntilTheUserGivesItUp() {
    create(world.name, "source: {namespaces: ['*']}");
    find("", member("data", 2, 1), skipped("wal"));
    deleteClaim("data");
    addVolume(claim().orElseThrow().getSpec().getVolumeName());
    succeed(copyOf("data@2"), "");
    passes();
    bindData();

    assertThat(readyMessage(Phase.Completed)).contains("1 skipped (" + tenant + "/wal)");
    assertThat(condition("ClaimsCreated").holds()).isFalse();
    assertThat(Stream.of("data", "wal", "other").filter(this::isHeld)).containsExactly("wal");
    skipAsTold(condition("ClaimsCreated").message());

    assertThat(isHeld("wal")).isFalse();
    assertThat(condition("ClaimsCreated").holds()).isTrue();
    assertThat(condition("ClaimsCreated").message()).doesNotContain("all claims exist");
  }

  @Test
  void r9AClaimThatHasLeftStartsEmptyAfterTheStepInTheStatus() {
    create(world.name, "source: {namespaces: ['*']}, standby: {}");
    findGroup(1);
    apply("data", 1);
    apply("wal", 1);
    find("", member("data", 2, 1), skipped("wal"));
    apply("data", 2);
    patch(restore(world.name), "{'spec':{'promote':'Now'}}");
    passes();
    finishPromotionOfData();

    assertThat(readyMessage(Phase.Completed))
        .contains("`kubectl --namespace " + tenant + " delete pvc/wal`");
    deleteClaim("wal");

    assertThat(claim("wal").get()).isNull();
    assertThat(isHeld("wal")).isFalse();
  }

  @Test
  void r9TheOlderDataIsPromotedWhenItsSuccessorIsLost() {
    create(world.name, "source: {namespaces: ['*']}, standby: {}");
    find("", member("data", 1, 1));
    apply("data", 1);
    find("", skipped("data"), member("wal", 2, 1));
    apply("wal", 2);
    deleteJob("claims");
    deleteChild("wal");
    patch(restore(world.name), "{'spec':{'promote':'Now'}}");
    passes();
    fail(job("claims"), "kurve: the bucket is down");
    passes();

    skipAsTold(readyMessage(Phase.Waiting));

    assertThat(arguments(job("promote"))).contains("--as-of=" + time(1));
    finishPromotionOfData();
    assertThat(readyMessage(Phase.Completed)).contains("1 skipped (" + tenant + "/wal)");
  }

  @Test
  void r4AFailedSearchHoldsItsNamespacesUntilItsRestoreIsDeleted() {
    create(world.name, "source: {namespaces: [%s]}".formatted(tenant));
    fail(job("claims"), "kurve: the bucket refuses the keys");
    passes();

    assertThat(readyMessage(Phase.Failed)).contains("refuses the keys", "stay Pending");
    assertThat(isHeld("data")).isTrue();
    world.admin.resource(restore(world.name)).delete();
    passes();
    assertThat(isHeld("data")).isFalse();
  }

  @Test
  void r9OnlyTheClaimWhoseVolumeIsDestroyedIsOfferedForGivingUp() {
    create(world.name, "source: {namespaces: ['*']}, standby: {}");
    findGroup(1);
    apply("data", 1);
    apply("wal", 1);
    patch(restore(world.name), "{'spec':{'promote':'Now'}}");
    passes();
    // The interrupted promotion has renamed one volume.
    for (String name : List.of("data", "wal")) {
      world.engine.volumes.remove("standby-" + volumeOf(name) + "-0123");
    }
    addVolume(volumeOf("data"));
    fail(job("promote"), "kurve: there is no standby");
    passes();
    assertThat(readyMessage(Phase.Waiting)).contains("there is no standby").doesNotContain("skip");

    deleteJob("promote");
    assertThat(readyMessage(Phase.Waiting)).contains("lost its data of claim " + tenant + "/wal");
    skipAsTold(readyMessage(Phase.Waiting));

    assertThat(arguments(job("promote")))
        .contains(volumeOf("data"))
        .doesNotContain(volumeOf("wal"));
  }

  private String volumeOf(String claim) {
    return claim(claim).require().getSpec().getVolumeName();
  }

  @Test
  void r9AGroupIsPromotedOnlyOnceTheBackupOfItsSharedClaimIsFound() {
    world.create(
        "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: %s-shared}, provisioner: csi.kurve.io, parameters: {csi.storage.k8s.io/fstype: kurvefs}}"
            .formatted(world.name));
    create(world.name, "source: {namespaces: ['*']}, standby: {}");
    String[] group = {member("data", 1, 2), member("files", 1, 2)};
    find("", group);
    apply("data", 1);
    deleteJob("claims");
    assertThat(podOf(job("claims")).getContainers().getFirst().getEnv())
        .contains(
            new EnvVar("KURVE_LEASE_HOLDER", restore(world.name).getMetadata().getUid(), null),
            new EnvVar("KURVE_NEEDED_BACKUPS", "data1,files1", null));

    patch(restore(world.name), "{'spec':{'promote':'Now'}}");
    passes();
    assertThat(readyMessage(Phase.Restoring)).contains("when that claim's backup is found");
    assertThat(shortcutsOf("check-")).containsExactly("KURVE_NEEDED_VOLUMES=data,files");
    find("'files1'", group);
    assertThat(readyMessage(Phase.Waiting)).contains("files@1", "deleted or damaged");
    assertThat(jobs()).noneMatch(job -> arguments(job).contains("promote"));

    find("", group);
    finishPromotionOfData();
    assertThat(arguments(copyOf("files@1"))).startsWith("fs", "backup", "restore");
  }

  private List<String> shortcutsOf(String prefix) {
    Job search =
        jobs().stream()
            .filter(job -> job.getMetadata().getName().startsWith(prefix))
            .findFirst()
            .orElseThrow();
    return podOf(search).getContainers().getFirst().getEnv().stream()
        .filter(one -> one.getName().matches("KURVE_(SEARCH_CURSOR|NEEDED_VOLUMES)"))
        .map(one -> one.getName() + "=" + Objects.requireNonNullElse(one.getValue(), ""))
        .toList();
  }

  @Test
  void r3OnlyAStandbysPeriodicSearchGetsTheCursor() {
    create(world.name, "source: {namespaces: ['*']}, standby: {}");
    assertThat(shortcutsOf("search-")).containsExactly("KURVE_SEARCH_CURSOR=");
    findGroup(1);
    world.podLog = world.podLog.replace("\"missing\"", "\"cursor\":\"c1\",\"missing\"");
    Restores operator = world.restores();
    operator.reconcile();
    world
        .admin
        .resource(job("claims"))
        .withPropagationPolicy(DeletionPropagation.BACKGROUND)
        .delete();
    operator.reconcile();
    assertThat(shortcutsOf("search-")).containsExactly("KURVE_SEARCH_CURSOR=c1");

    patch(restore(world.name), "{'spec':{'promote':'Newest'}}");
    operator.reconcile();
    assertThat(shortcutsOf("last-search-")).isEmpty();
  }

  @Test
  void aLongSearchShowsItsProgress() {
    create(world.name, "source: {namespaces: ['*']}");
    assertThat(shortcutsOf("search-")).isEmpty();
    runPod(
        job("claims"), "phase: Running, containerStatuses: [{name: kurve, state: {running: {}}}]");
    world.podLog = "searching: 2000 backups read\nsearching: 4000 backups read\n";
    world.later = Duration.ofMinutes(2);
    passes();

    assertThat(readyMessage(Phase.Restoring)).contains("looking for backups; 4000 backups read");
  }

  @Test
  void aLongSearchGetsMoreTimeOnlyWhileItMakesProgress() {
    create(world.name, "source: {namespaces: ['*']}");
    runPod(
        job("claims"), "phase: Running, containerStatuses: [{name: kurve, state: {running: {}}}]");
    assertThat(minutesOfSearchAt(5, "")).isEqualTo(15);
    assertThat(minutesOfSearchAt(10, "searching: 2000 backups read")).isBetween(25L, 27L);
    assertThat(minutesOfSearchAt(20, "searching: 4000 backups read")).isBetween(35L, 37L);
    assertThat(minutesOfSearchAt(25, "")).as("without a log").isBetween(35L, 37L);
    assertThat(minutesOfSearchAt(30, "searching: 4000 backups read")).isBetween(35L, 37L);
  }

  private long minutesOfSearchAt(int minute, String log) {
    world.podLog = log;
    world.later = Duration.ofMinutes(minute);
    world.backupPass();
    return job("claims").getSpec().getActiveDeadlineSeconds() / 60;
  }

  @Test
  void aLongSearchIsNotRepeatedAsSoonAsItEnds() {
    create(world.name, "source: {namespaces: ['*']}");
    String uid = job("claims").getMetadata().getUid();
    world.later = Duration.ofHours(1);

    findGroup(1);

    assertThat(job("claims").getMetadata().getUid()).isEqualTo(uid);
  }

  @Test
  void theSearchItselfRefusesTooManyClaimsAndIsNotRetried() {
    create(world.name, "source: {namespaces: ['*']}");
    Job search = job("claims");
    assertThat(podOf(search).getContainers().getFirst().getEnv())
        .contains(new EnvVar("KURVE_MAX_CLAIMS", "2000", null));
    assertThat(search.getSpec().getPodFailurePolicy().getRules())
        .filteredOn(rule -> rule.getAction().equals("FailJob"))
        .flatMap(rule -> rule.getOnExitCodes().getValues())
        .containsExactly(2);

    end(search, false, "containerStatuses: " + ended(2, "kurve: the 9000 claims are too many"));
    passes();

    assertThat(readyMessage(Phase.Failed)).contains("the 9000 claims are too many");
  }

  @Test
  void aStandbyCreatesItsNamespaceAndItsClaimsWheneverTheyAreMissing() {
    create(world.name, "source: {namespaces: ['*']}, standby: {}");
    findGroup(1);
    world.admin.namespaces().withName(tenant).delete();
    Stream.of("data", "wal").forEach(this::deleteClaim);
    assertThat(readyMessage(Phase.Waiting)).contains("being terminated");

    // No controller removes the namespace's finalizer here.
    Namespace namespace = world.admin.namespaces().withName(tenant).require();
    namespace.getSpec().setFinalizers(List.of());
    var _ = world.admin.raw("/api/v1/namespaces/" + tenant + "/finalize", "PUT", namespace);
    passes();

    assertThat(world.admin.namespaces().withName(tenant).require().isMarkedForDeletion()).isFalse();
    assertThat(claim()).isPresent();
  }

  @Test
  void aChildThatIsDeletedWhileAPatternIsInvalidLeavesNoPromotableGroup() {
    create(world.name, "source: {namespaces: ['*']}, standby: {}");
    findGroup(1);
    apply("data", 1);
    apply("wal", 1);

    patch(restore(world.name), "{'spec':{'source':{'namespaces':['team.*']}}}");
    deleteChild("wal");
    patch(restore(world.name), "{'spec':{'source':{'namespaces':['*']}}}");
    passes();

    assertThat(condition("Promotable").message()).contains("no data of claim " + tenant + "/wal");
  }

  @Test
  void aFailedSearchStaysInTheStatusUntilOneSucceeds() {
    create(world.name, "source: {namespaces: ['*']}, standby: {}");
    findGroup(1);
    apply("data", 1);
    apply("wal", 1);

    deleteJob("claims");
    fail(job("claims"), "kurve: the bucket is down");
    passes();
    deleteJob("claims");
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
