package io.kurve.core.metadata;

import io.kurve.core.metadata.MetadataService.AccessMode;

/**
 * A host's request to open a volume.
 *
 * @param requestId the caller's; a retry with the same one gets the same attachment
 * @param supportsEncryption whether the caller encrypts with the key that it gets; other callers
 *     can't open an encrypted volume
 * @param restricted whether nodes may not use the attachment. It is not sent: the MDS's endpoint
 *     derives it from the caller's role
 * @param comparesDigests false for clients before 0.6.0, which can't open a migratable volume
 */
public record OpenRequest(
    String volumeName,
    String host,
    String requestId,
    AccessMode mode,
    TakeOver takeOver,
    boolean supportsEncryption,
    boolean restricted,
    boolean comparesDigests) {
  public OpenRequest(
      String volumeName,
      String host,
      String requestId,
      AccessMode mode,
      TakeOver takeOver,
      boolean supportsEncryption,
      boolean restricted) {
    this(
        volumeName,
        host,
        requestId,
        mode,
        takeOver,
        supportsEncryption,
        restricted,
        /* comparesDigests= */ true);
  }

  public OpenRequest(
      String volumeName,
      String host,
      String requestId,
      AccessMode mode,
      TakeOver takeOver,
      boolean supportsEncryption) {
    this(volumeName, host, requestId, mode, takeOver, supportsEncryption, /* restricted= */ false);
  }
}
