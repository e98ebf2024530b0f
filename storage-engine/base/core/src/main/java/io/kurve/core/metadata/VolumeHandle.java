package io.kurve.core.metadata;

import io.kurve.core.id.ClusterId;
import io.kurve.core.id.VolumeId;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names a volume among those of all clusters, for ever: {@code CLUSTER-UUID:NUMBER}. It is what a
 * PersistentVolume keeps.
 */
public record VolumeHandle(ClusterId cluster, VolumeId volume) implements StorageHandle {

  /** The CSI driver whose PersistentVolumes hold these handles. */
  public static final String CSI_DRIVER = "csi.kurve.io";

  private static final Pattern FORM =
      Pattern.compile("([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}):([1-9][0-9]{0,17})");

  /** Empty when no volume can have it. */
  public static Optional<VolumeHandle> parse(String text) {
    Matcher parts = FORM.matcher(text);
    return parts.matches()
        ? Optional.of(
            new VolumeHandle(
                ClusterId.parse(parts.group(1)), new VolumeId(Long.parseLong(parts.group(2)))))
        : Optional.empty();
  }

  @Override
  public String toString() {
    return cluster + ":" + volume.value();
  }
}
