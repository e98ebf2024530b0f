package io.kurve.metaserver.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.kurve.core.failure.ErrorCode;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.Feature;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Renew;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.records.Records;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

final class FeaturesTest {
  private final Rig rig = new Rig();

  private List<Feature> renew() {
    return rig.call(rig.request().setRenew(Renew.getDefaultInstance())).getFeaturesList();
  }

  private static ErrorCode refusal(Executable call) {
    return Namespace.explained(assertThrows(CompletionException.class, call)).code();
  }

  @Test
  void f21AFeatureWaitsForTheUpgradeAndForTheLastOldMount() {
    long file = rig.make(Rig.ROOT, "file", Inode.REGULAR);
    rig.write(file, 0, new byte[] {1, 2});
    rig.declared = List.of(Feature.ACLS);
    assertThat(renew()).containsExactly(Feature.APPENDS, Feature.ACCESS_TIMES);
    rig.declared = List.of();
    long old = rig.openSession("old");
    rig.declared = List.of(Feature.ACLS);

    rig.await(rig.namespace.upgrade(2));
    assertThat(renew()).doesNotContain(Feature.ACLS);
    rig.call(FileRequest.newBuilder().setSession(old).setCloseSession(Empty.getDefaultInstance()));

    assertThat(renew()).containsExactly(Feature.APPENDS, Feature.ACCESS_TIMES, Feature.ACLS);
    assertThat(rig.read(file)).isEqualTo(new byte[] {1, 2});
  }

  @Test
  void f21AnEnabledFeatureRefusesOldMountsAlsoAfterAFailover() {
    rig.upgrade(Feature.INLINE_SLICES);
    Rig next = rig.restarted(2);
    next.session = rig.session;

    assertThat(refusal(() -> next.openSession("old"))).isEqualTo(ErrorCode.REFUSED);
    assertThat(refusal(() -> next.lookup(Rig.ROOT, "file"))).isEqualTo(ErrorCode.REFUSED);
    assertThat(next.check().getProblemCount()).isEqualTo(0);
    assertThat(next.call(next.request().setCloseSession(Empty.getDefaultInstance())).getErrno())
        .isEqualTo(0);
  }

  @Test
  void recordsWithAnUnknownFeatureAreRefused() {
    rig.await(rig.namespace.transact(records -> records.header().addEnabledValue(1000)));

    assertThat(refusal(() -> rig.await(rig.namespace.transact(Records::isUpgraded))))
        .isEqualTo(ErrorCode.UNSUPPORTED);
  }
}
