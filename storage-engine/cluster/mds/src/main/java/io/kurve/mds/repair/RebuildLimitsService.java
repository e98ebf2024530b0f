package io.kurve.mds.repair;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.RebuildLimits;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.leadership.Decision;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.state.Change;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Shows and changes the {@link RebuildLimits}. Chunkservers learn the rate from heartbeats. */
public record RebuildLimitsService(LeaderContext context) {

  CompletionStage<RebuildLimits> limits() {
    return context.gate().read(context.table(RepairTable.class)::limits);
  }

  CompletionStage<RebuildLimits> change(RebuildLimits.Change change) {
    return context.gate().write(() -> decide(change));
  }

  private Decision<RebuildLimits> decide(RebuildLimits.Change change) {
    RebuildLimits before = context.table(RepairTable.class).limits();
    RebuildLimits wanted = change.of(before);
    if (wanted.equals(before)) {
      return Decision.reply(before);
    }
    if (context.table(ClusterTable.class).format() == ClusterFormat.FIRST) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "rebuild limits need format 2, and this cluster has format 1",
          "run `kurve cluster upgrade`; on Kubernetes, set `spec.formatVersion` to 2");
    }
    return new Decision<>(List.of(new Change.Put(new RebuildLimitsRecord(wanted))), () -> wanted);
  }
}
