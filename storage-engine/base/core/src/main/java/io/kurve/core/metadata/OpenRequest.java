package io.kurve.core.metadata;

import io.kurve.core.metadata.MetadataService.AccessMode;

/**
 * A host's request to open a volume.
 *
 * @param requestId the caller's; a retry with the same one gets the same attachment
 * @param supportsEncryption whether the caller encrypts with the key that it gets; other callers
 *     can't open an encrypted volume
 */
public record OpenRequest(
    String volumeName,
    String host,
    String requestId,
    AccessMode mode,
    TakeOver takeOver,
    boolean supportsEncryption) {}
