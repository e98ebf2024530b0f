package io.kurve.operator.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.FileSystemAccess;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.Session;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.api.FailoverSpec;
import io.kurve.operator.engine.Engine;
import io.kurve.testkit.volume.VolumeFixture;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ClusterViewTest {
  private static final UUID ID = new UUID(1, 1);
  private static final StorageHandle FILES = new FileSystemHandle(new ClusterId(ID), 7);
  private static final Map<String, Boolean> BOTH = Map.of("a", false, "b", false);

  @Test
  void aFenceStillShowsAfterTheAttacherHasPublishedAgain() {
    ClusterView before = view(BOTH, session(1, "a"), session(2, "b"));
    long planned = before.publication(FILES, "a");

    assertThat(before.wasFenced(FILES, "a", planned)).isFalse();
    assertThat(view(Map.of("b", false), session(2, "b")).wasFenced(FILES, "a", planned)).isTrue();
    assertThat(view(BOTH, session(2, "b")).wasFenced(FILES, "a", planned)).isTrue();
    assertThat(view(BOTH, session(3, "a")).wasFenced(FILES, "a", planned)).isTrue();
  }

  @Test
  void aNodeThatMountsAfterThePlanWasNotFenced() {
    ClusterView mounted = view(BOTH, session(1, "a"));

    assertThat(mounted.wasFenced(FILES, "a", view(BOTH).publication(FILES, "a"))).isFalse();
    assertThat(mounted.wasFenced(FILES, "a", view(Map.of()).publication(FILES, "a"))).isFalse();
  }

  @Test
  void aVolumeThatWasRolledBackIsFoundByItsOldHandle() {
    Provisioned volume =
        new Provisioned(
            new VolumeUse(
                VolumeFixture.builder().id(new VolumeId(9)).build(),
                List.of(),
                Optional.empty(),
                Optional.empty()),
            Optional.empty(),
            false,
            4,
            List.of(new Provisioning.Publication(4, "a", new Provisioning.Access(false, false))),
            Optional.empty(),
            new VolumeId(2));
    ClusterView view =
        new ClusterView(
            FailoverSpec.DEFAULTS,
            answering(Engine.class, volume),
            List.of(volume),
            List.of(),
            Map.of());
    StorageHandle old = new VolumeHandle(new ClusterId(ID), new VolumeId(2));

    assertThat(view.publication(old, "a")).isEqualTo(4);
    assertThat(view.publishedTo(old.cluster(), "a"::equals))
        .containsExactly(new ClusterView.Published("a", old));
  }

  @Test
  void rule66AHostThatRenewsALeaseOrASessionIsAlive() {
    Volume volume = VolumeFixture.builder().build();
    List<Attachment> attachments =
        Stream.of(Attachment.State.values())
            .map(state ->
                new Attachment(
                    new AttachmentId(1),
                    volume.id(),
                    volume.name(),
                    state.name(),
                    Instant.EPOCH,
                    state))
            .toList();
    Provisioned held =
        new Provisioned(
            new VolumeUse(volume, attachments, Optional.empty(), Optional.empty()),
            Optional.empty(),
            false,
            1,
            List.of());
    ClusterView view =
        new ClusterView(
            FailoverSpec.DEFAULTS,
            answering(Engine.class, held),
            List.of(held),
            List.of(),
            Map.of(7L, List.of(session(1, "renewing"), lapsed(2, "lapsed"))));

    assertThat(
            Stream.of("OPEN", "LEASE_EXPIRED", "FENCING", "renewing", "lapsed", "unknown")
                .filter(view::hearsFrom))
        .as("the hosts that are alive")
        .containsExactly("OPEN", "renewing");
  }

  @Test
  void aHostOutsideKubernetesIsNotFoundByItsLapsedSession() {
    ClusterView view = view(BOTH, lapsed(1, "a"), lapsed(2, "b"), lapsed(3, "outside"));

    assertThat(view.publishedTo(FILES.cluster(), host -> !host.equals("b")))
        .containsExactly(new ClusterView.Published("a", FILES));
  }

  private static Session lapsed(long id, String host) {
    return new Session(id, host, Duration.ofSeconds(10));
  }

  private static Session session(long id, String host) {
    return new Session(id, host, Duration.ZERO);
  }

  private static ClusterView view(Map<String, Boolean> published, Session... sessions) {
    FileSystemAccess metaserver =
        answering(
            FileSystemAccess.class,
            CompletableFuture.completedFuture(
                new FileSystemAccess.Admitted(published, List.of(sessions))));
    SharedFileSystem files =
        new SharedFileSystem(
            7,
            ID,
            "files",
            1L << 30,
            Optional.empty(),
            SharedFileSystem.CacheMode.THROUGH,
            new SharedFileSystem.BackingVolume(new VolumeId(8), "metadata", 64 << 20),
            Optional.empty(),
            SharedFileSystem.State.READY,
            Instant.EPOCH,
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    return new ClusterView(
        FailoverSpec.DEFAULTS,
        answering(Engine.class, metaserver),
        List.of(),
        List.of(files),
        Map.of(files.id(), List.of(sessions)));
  }

  private static <T> T answering(Class<T> type, Object answer) {
    return type.cast(
        Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (_, _, _) -> answer));
  }
}
