package io.kurve.csi.controller;

import static io.kurve.core.metadata.StorageClassParameters.BANDWIDTH;
import static io.kurve.core.metadata.StorageClassParameters.IOPS;

import io.grpc.Status;
import io.kurve.core.metadata.RateLimits;
import io.kurve.csi.call.CsiException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The rate limits in a StorageClass and in a VolumeAttributesClass. */
final class LimitParameters {
  private static final List<String> NAMES = List.of(IOPS, BANDWIDTH);

  private LimitParameters() {}

  /**
   * An attribute wins over the StorageClass's parameter of the same name.
   *
   * @throws CsiException INVALID_ARGUMENT
   */
  static RateLimits.Update of(Map<String, String> storageClass, Map<String, String> attributes) {
    for (String name : attributes.keySet()) {
      // Kubernetes' own parameters have a slash in their names.
      if (!NAMES.contains(name) && !name.contains("/")) {
        throw new CsiException(
            Status.Code.INVALID_ARGUMENT,
            "VolumeAttributesClass: there is no parameter " + name,
            "the parameters are " + String.join(", ", NAMES));
      }
    }
    Map<String, String> given = new HashMap<>(storageClass);
    given.putAll(attributes);
    return RateLimits.Update.parse(given);
  }

  static void refuseForFileSystem(String volume, Map<String, String> attributes) {
    if (!of(Map.of(), attributes).isEmpty()) {
      throw new CsiException(
          Status.Code.INVALID_ARGUMENT,
          "volume " + volume + " is a shared file system, which can't have rate limits",
          "omit volumeAttributesClassName");
    }
  }
}
