package io.kurve.mds.space;

import io.kurve.core.metadata.ChunkserverRegistry.MetadataReserve;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.topology.CopysetRecord;
import io.kurve.mds.topology.FailureDetector;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Gives heartbeat replies the spare slots of each copyset. The figures depend on all disks, so the
 * heartbeats of a short period share one calculation.
 */
public final class SpareSlots {
  private static final Duration SHARED_FOR = Duration.ofMillis(250);

  private final LeaderContext context;
  private final FailureDetector detector;
  private @Nullable ExtentSpace space;
  private long calculatedNanos;

  public SpareSlots(LeaderContext context, FailureDetector detector) {
    this.context = context;
    this.detector = detector;
  }

  public int of(CopysetRecord copyset) {
    return space().spareSlots(copyset);
  }

  public Optional<MetadataReserve> metadataReserve(CopysetRecord copyset) {
    return space().metadataReserve(copyset);
  }

  private ExtentSpace space() {
    long now = context.loop().nanoTime();
    if (space == null || now - calculatedNanos >= SHARED_FOR.toNanos()) {
      space = new ExtentSpace(context.image(), detector.slotUse());
      calculatedNanos = now;
    }
    return space;
  }
}
