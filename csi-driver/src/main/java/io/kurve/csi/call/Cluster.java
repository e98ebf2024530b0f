package io.kurve.csi.call;

import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumeHostService;
import java.util.function.Supplier;

/**
 * One Kurve cluster, as the driver reaches it.
 *
 * @param name of its KurveCluster
 * @param host the volume host of this node; a controller has none to call
 */
public record Cluster(
    String name,
    ClusterId id,
    Provisioning provisioning,
    VolumeAdmin volumes,
    Supplier<VolumeHostService> host) {}
