package io.kurve.metaserver.server;

import io.kurve.client.cluster.KurveClient;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.MetaserverRegistry;
import io.kurve.core.time.EventLoop;
import io.kurve.metaserver.memory.TaskLimit;
import io.kurve.metaserver.recovery.PointMaker;
import io.kurve.metaserver.tree.StoreMemory;

/**
 * What all file systems of a metaserver share. Compactions have two limits, so that an outage of S3
 * does not delay file systems on volumes.
 */
record Resources(
    ClusterId cluster,
    MetaserverRegistry mds,
    KurveClient volumes,
    EventLoop loop,
    StoreMemory memory,
    TaskLimit volumeCompactions,
    TaskLimit bucketCompactions,
    PointMaker points,
    FaultHandler faults) {

  /** The same resources, for a file system on another loop. */
  Resources usedOn(EventLoop other) {
    return new Resources(
        cluster,
        mds,
        volumes,
        other,
        memory.usedOn(other),
        volumeCompactions.usedOn(other),
        bucketCompactions.usedOn(other),
        points,
        faults);
  }
}
