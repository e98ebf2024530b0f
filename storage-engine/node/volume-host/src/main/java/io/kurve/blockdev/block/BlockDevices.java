package io.kurve.blockdev.block;

import io.kurve.blockdev.fuse.FuseLimits;
import io.kurve.blockdev.fuse.FuseMetrics;
import io.kurve.blockdev.fuse.FuseMounts;
import io.kurve.core.failure.FaultHandler;
import io.kurve.linux.loop.DeadDevices;
import io.kurve.linux.loop.DeviceLinks;
import io.kurve.linux.loop.LoopDevices;
import io.kurve.linux.posix.DescriptorOwner;
import io.kurve.linux.posix.Posix;
import io.prometheus.client.CollectorRegistry;
import java.nio.file.Path;

/**
 * The kernel's side of a volume host, wired up.
 *
 * @param descriptors all that a successor would need to go on serving
 */
public record BlockDevices(
    Devices devices, FuseMounts mounts, Leftovers leftovers, DescriptorOwner descriptors) {
  /**
   * @param run locked for as long as any of this is used
   */
  public static BlockDevices in(
      RunDirectory run,
      Path linkDirectory,
      Held held,
      Posix posix,
      CollectorRegistry registry,
      FaultHandler faults) {
    DescriptorOwner descriptors = held.descriptors();
    LoopDevices loops = new LoopDevices(posix, descriptors);
    DeviceLinks links =
        new DeviceLinks(linkDirectory, run.mounts(), run::isOfSameCluster, new DeadDevices(posix));
    FuseMounts mounts =
        new FuseMounts(
            posix,
            descriptors,
            run.mounts(),
            FuseLimits.standard(),
            new FuseMetrics(registry),
            faults);
    return new BlockDevices(
        new Devices(mounts, loops, links, run.lost(), held.descriptorStore()),
        mounts,
        new Leftovers(posix, loops, links, run.mounts()),
        descriptors);
  }

  /**
   * @param descriptorStore holds copies of the descriptors outside this process
   */
  public record Held(DescriptorOwner descriptors, DescriptorStore descriptorStore) {}
}
