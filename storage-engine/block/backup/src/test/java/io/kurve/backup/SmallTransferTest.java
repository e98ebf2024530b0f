package io.kurve.backup;

import static io.kurve.backup.Rig.DATA;
import static io.kurve.backup.Rig.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.backup.spi.Progress;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metadata.RestoreVolumeNames;
import io.kurve.core.object.InspectableStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The backups and the standby's updates that share a process. */
final class SmallTransferTest {
  private final Rig rig = new Rig();
  private final MemoryCluster site = new MemoryCluster(2);

  private void create(InspectableStore view, String snapshot, Progress progress) {
    var _ =
        new BackupCreator(SmallTransfer.limit(rig.repository(view)), rig.cluster, rig.packing)
            .create(
                new BackupCreator.Request(Rig.named(snapshot).name(), Map.of(), rig.key, false),
                progress);
  }

  private void apply(String snapshot, Progress progress) {
    var _ = restorer(snapshot, progress).run();
  }

  private StandbyRestorer restorer(String snapshot, Progress progress) {
    StandbyRestorer.Request request =
        new StandbyRestorer.Request(
            Rig.named(snapshot),
            "new",
            Pool.DEFAULT,
            rig.key,
            EncryptedVolumes.Choice.NONE,
            Optional.empty());
    return new StandbyRestorer(
        SmallTransfer.limit(rig.repository(rig.bucket)), site, List.of(), request, progress);
  }

  /** A limit for which any change is too large. */
  private Progress tinyLimit() {
    Progress limited = SmallTransfer.limit(rig.progress);
    return (done, total) -> limited.advanced(done, total + SmallTransfer.MAX_BYTES);
  }

  @Test
  void aTransferEndsOnceItsTotalExceedsTheLimit() {
    Progress limited = SmallTransfer.limit(rig.progress);
    limited.started(0, 256 * MIB);

    Rig.assertFails(ErrorCode.REFUSED, "256 MiB", () -> limited.started(0, 256 * MIB + 1));
    Rig.assertFails(ErrorCode.REFUSED, "256 MiB", () -> limited.advanced(1, 256 * MIB + 1));
  }

  @Test
  void whatWasTooLargeIsCompletedWithoutTheLimit() {
    rig.backUp("a", 0);
    apply("a", rig.progress);
    rig.snapshot("b", 0, 64 * MIB, Rig.GIB);

    Rig.assertFails(ErrorCode.REFUSED, "--small", () -> create(rig.bucket, "b", tinyLimit()));
    assertThat(rig.cluster.volumeNames()).containsExactly("db");
    rig.create(rig.bucket, "b");
    assertThat(rig.list()).hasSize(2).allMatch(one -> one.state() == Backup.State.COMPLETE);

    Rig.assertFails(ErrorCode.REFUSED, "--small", () -> apply("b", tinyLimit()));
    apply("b", rig.progress);
    assertThat(site.active(RestoreVolumeNames.standby("new")).orElseThrow().blocks)
        .isEqualTo(rig.cluster.content("b"));
  }

  @Test
  void theTransfersOfAProcessTogetherHoldNoMorePacksThanOneLargeTransfer() {
    rig.threads = Thread.ofVirtual()::start;
    rig.snapshot("a", LongStream.range(0, 64).map(range -> range * 32 * MIB).toArray());
    AtomicInteger inFlight = new AtomicInteger();
    AtomicInteger most = new AtomicInteger();
    CompletableFuture<Boolean> released = new CompletableFuture<>();
    FaultyBucket view =
        rig.view()
            .before(request -> {
              if (request.matches("PUT" + DATA)) {
                most.accumulateAndGet(inFlight.incrementAndGet(), Math::max);
                // The first pack gives the others time to overtake it.
                var _ = released.completeOnTimeout(true, 100, TimeUnit.MILLISECONDS).join();
                inFlight.decrementAndGet();
              }
            });

    create(view, "a", rig.progress);

    assertThat(most.get() * SmallTransfer.MAX_AT_ONCE).isBetween(1, Workers.MAX_PACKS);
  }

  @Test
  void anUpdateCreatesNoVolumeThatIsMissing() {
    rig.backUp("a", 0);
    Rig.assertFails(
        ErrorCode.NOT_FOUND, "--small", () -> restorer("a", rig.progress).updateExisting());
    assertThat(site.volumeNames()).isEmpty();

    apply("a", rig.progress);
    rig.backUp("b", MIB);
    var _ = restorer("b", rig.progress).updateExisting();
    assertThat(site.active(RestoreVolumeNames.standby("new")).orElseThrow().blocks)
        .isEqualTo(rig.cluster.content("b"));
  }

  @Test
  void anUpdateListsTheVolumesOfNeitherCluster() {
    rig.backUp("a", 0);
    apply("a", rig.progress);
    List<String> calls = new ArrayList<>();
    rig.cluster.beforeCall = calls::add;
    site.beforeCall = calls::add;

    rig.backUp("b", MIB);
    apply("b", rig.progress);

    assertThat(calls).contains("info").doesNotContain("list");
  }
}
