package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.RebuildLimits;
import io.kurve.core.metadata.ScrubPolicy;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.ClusterState.Phase;
import io.kurve.operator.api.Condition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code spec.rebuild} and {@code spec.scrub}, and what the scrub finds. */
@Tag("long")
class PoliciesApiTest extends WorldFixture {

  @Test
  void theSpecSetsItsOwnSettingsWithoutARestartAndRemovingOneRestoresItsDefault() {
    world.engine.limits = new RebuildLimits(0, 7);
    ready();
    List<String> before = world.podUids();

    world.dying = true;
    world.change("{'rebuild':{'rate':'100Mi'},'scrub':{'interval':'365d','rate':'64Mi'}}");
    world.passes(2);
    assertThat(world.engine.limits).isEqualTo(new RebuildLimits(100 << 20, 7));
    assertThat(world.engine.scrubPolicy).isEqualTo(new ScrubPolicy(Duration.ofDays(365), 64 << 20));

    world.change("{'rebuild':null,'scrub':{'interval':'0s','rate':null}}");
    world.passes(1);
    assertThat(world.engine.limits).isEqualTo(new RebuildLimits(0, 7));
    assertThat(world.engine.scrubPolicy)
        .isEqualTo(new ScrubPolicy(Duration.ZERO, ScrubPolicy.STANDARD.bytesPerSecond()));
    assertThat(world.cluster().getStatus().managedSettings()).containsExactly("scrub.interval");
    assertThat(world.podUids()).isEqualTo(before);
  }

  @Test
  void withFormatOneASettingNamesTheUpgrade() {
    world.engine.format = 1;
    world.engine.mdsIsOld = () -> true;
    ready();
    world.change("{'rebuild':{'moves':2}}");
    world.reconciliation();
    assertThat(world.cluster().getStatus().message())
        .contains("spec.rebuild", "spec.formatVersion");
    assertThat(world.cluster().getStatus().managedSettings()).isNull();

    world.change("{'rebuild':null}");
    assertThat(world.reconciliation()).isTrue();
  }

  @Test
  void findingsAreInAConditionAndADiskThatHasErasedItselfStaysActive() {
    ready();
    List<String> before = world.podUids();
    StoreId old = world.disksOf(1).getFirst().store().orElseThrow();
    StoreId erased = old.successor(7);
    world
        .disksOf(1)
        .set(0, FakeEngine.disk(world.serial(1), Optional.empty(), Optional.of(erased)));
    world.engine.emptied.add(old);
    world.engine.registered.add(erased);
    world.engine.scrubNotices =
        List.of(new ClusterInspection.Reason("DISK_ERASED", "cs-2", "it has rejoined", "check it"));
    world.passes(2);

    assertThat(world.disk(1, world.serial(1)).getStatus().conditions()).allMatch(Condition::holds);
    assertThat(world.engine.orders).isEmpty();
    assertThat(world.podUids()).isEqualTo(before);
    assertThat(world.cluster().getStatus().phase()).isEqualTo(Phase.Ready);
    assertThat(world.condition(ClusterConditions.SCRUB_CLEAN).holds()).isTrue();

    world.engine.scrubProblems =
        List.of(
            new ClusterInspection.Reason("BLOCKS_LOST", "cs-3", "a block is lost", "restore it"));
    world.reconciliation();
    assertThat(world.condition(ClusterConditions.SCRUB_CLEAN).holds()).isFalse();
    assertThat(world.condition(ClusterConditions.SCRUB_CLEAN).message())
        .startsWith("BLOCKS_LOST")
        .contains("DISK_ERASED");
  }
}
