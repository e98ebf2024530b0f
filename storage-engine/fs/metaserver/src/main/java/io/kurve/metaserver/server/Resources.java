package io.kurve.metaserver.server;

import io.kurve.client.BlockVolume;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.MetaserverRegistry;
import io.kurve.core.time.EventLoop;
import io.kurve.fsprotocol.LeaseBudget;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.recovery.PointMaker;
import io.kurve.metaserver.tree.StoreMemory;
import io.kurve.metaserver.tree.TreeStore;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * What all file systems of a metaserver share. Compactions have two limits, so that an outage of S3
 * does not delay file systems on volumes.
 *
 * @param volumes opens a volume exclusively, by its name
 */
record Resources(
    ClusterId cluster,
    MetaserverRegistry mds,
    Function<String, CompletionStage<BlockVolume>> volumes,
    EventLoop loop,
    StoreMemory memory,
    LeaseBudget leases,
    TreeStore.Tuning tuning,
    TaskLimit volumeCompactions,
    TaskLimit bucketCompactions,
    PointMaker points,
    ProcessPorts ports) {

  /** The same resources, for a file system on another loop. */
  Resources usedOn(EventLoop other) {
    return new Resources(
        cluster,
        mds,
        volumes,
        other,
        memory.usedOn(other),
        leases,
        tuning,
        volumeCompactions.usedOn(other),
        bucketCompactions.usedOn(other),
        points,
        ports);
  }
}
