package io.kurve.mds.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metadata.VolumeAdmin.PolicyChange;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Geometry;
import java.time.Duration;
import java.util.Collection;
import java.util.regex.Pattern;

/** What a volume may be; each refusal says what would be right. */
public final class VolumeRules {
  static final long MAX_BYTES = 256L << 40;
  private static final Pattern NAME = Pattern.compile("[a-z0-9]([-a-z0-9._]{0,61}[a-z0-9])?");
  private static final int MAX_LABEL = 256;

  private VolumeRules() {}

  public static void check(String requestId, NewVolume volume) {
    label("a request id", requestId);
    name(volume.name());
    size(volume.name(), volume.sizeBytes());
    if (volume.logicalBlockBytes() != 512 && volume.logicalBlockBytes() != 4096) {
      throw invalid(
          "a logical block size of " + volume.logicalBlockBytes() + " bytes is not supported",
          "use 512 or 4096");
    }
  }

  /** An earlier chunkserver would let two hosts overwrite each other's sectors (rule 21). */
  public static void requireFormat(NewVolume volume, int clusterFormat) {
    if (Volume.isMigratable(volume.shared(), volume.logicalBlockBytes())) {
      ClusterFormat.requireMigrationSupport(clusterFormat, volume.name());
    }
  }

  /** The error for a host that would be the third. */
  static KurveException thirdHost(VolumeRecord volume, Collection<String> hosts) {
    return new KurveException(
        ErrorCode.ATTACHED_ELSEWHERE,
        "volume %s is migratable, so only two hosts can attach it, and %s have it"
            .formatted(volume.name(), String.join(" and ", hosts)),
        "wait until the migration has ended, or stop the workload on one of these hosts");
  }

  static void name(String name) {
    name("volume", name);
  }

  public static void name(String kind, String name) {
    if (!NAME.matcher(name).matches()) {
      throw invalid(
          "'" + shorten(name) + "' is not a valid " + kind + " name",
          "use 1 to 63 lower-case letters, digits, '-', '.' or '_', a letter or digit at both"
              + " ends");
    }
  }

  public static void retention(Duration retention) {
    try {
      VolumePolicy.checkRetention(retention);
    } catch (IllegalArgumentException wrong) {
      throw invalid(String.valueOf(wrong.getMessage()), "use a duration such as 24h");
    }
  }

  static VolumePolicy policy(PolicyChange change, VolumePolicy before) {
    try {
      return change.of(before);
    } catch (IllegalArgumentException wrong) {
      throw invalid(String.valueOf(wrong.getMessage()), "see `kurve cluster policy --help`");
    }
  }

  static void size(String name, long sizeBytes) {
    if (sizeBytes <= 0 || sizeBytes > MAX_BYTES || sizeBytes % Geometry.VOLUME_GRANULE_BYTES != 0) {
      throw invalid(
          "volume "
              + name
              + " can't have a size of "
              + (sizeBytes < 0 ? sizeBytes + " B" : new ByteSize(sizeBytes).toExact()),
          "use a multiple of 16MiB, from 16MiB to 256TiB");
    }
  }

  public static void label(String what, String value) {
    if (value.isBlank() || value.length() > MAX_LABEL) {
      throw invalid(
          what + " must not be empty or longer than " + MAX_LABEL + " characters",
          "use another value");
    }
  }

  public static KurveException invalid(String text, String cure) {
    return new KurveException(ErrorCode.INVALID_ARGUMENT, text, cure);
  }

  public static KurveException requestIdReused(VolumeRecord made) {
    return new KurveException(
        ErrorCode.ALREADY_EXISTS,
        "the same request id already created volume " + made.name() + " with different parameters",
        "use a new request id for another volume");
  }

  public static KurveException notFound(String what) {
    return new KurveException(
        ErrorCode.NOT_FOUND, what + " does not exist", "list them with `kurve volume list`");
  }

  private static String shorten(String text) {
    return text.length() <= 80 ? text : text.substring(0, 80) + "…";
  }
}
