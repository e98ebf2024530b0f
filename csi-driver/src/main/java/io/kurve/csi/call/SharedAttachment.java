package io.kurve.csi.call;

import java.util.Map;

/**
 * Describes the PersistentVolume through which a shared file system was attached to a node.
 *
 * <p>Kubernetes attaches a handle to a node once, however many PersistentVolumes have that handle.
 * Only the controller learns all access modes and {@code csi.readOnly}, and only of the first
 * PersistentVolume. For each pod, the node learns the name and the first access mode of that pod's
 * PersistentVolume. This record travels in the publish context, so the node has both (ADR 138).
 *
 * @param provisioned whether the PersistentVolume has the provisioner's attribute
 */
public record SharedAttachment(Access access, boolean provisioned) {

  private static final String ACCESS = "access";
  private static final String PROVISIONED = "provisioned";

  /** VolumeAttachments store these names. */
  public enum Access {
    WRITABLE,
    /** No access mode allows writing. */
    READ_ONLY_BY_MODE,
    /** An access mode allows writing, but {@code csi.readOnly} is set. */
    READ_ONLY_BY_FLAG
  }

  public static SharedAttachment of(Use use, boolean readOnly, Map<String, String> volumeContext) {
    Access byFlag = readOnly ? Access.READ_ONLY_BY_FLAG : Access.WRITABLE;
    return new SharedAttachment(
        use.readsOnly() ? Access.READ_ONLY_BY_MODE : byFlag, isProvisioned(volumeContext));
  }

  /** An earlier release left the context empty, and restricted the node's publication instead. */
  public static SharedAttachment read(Map<String, String> publishContext) {
    return new SharedAttachment(
        Access.valueOf(publishContext.getOrDefault(ACCESS, Access.WRITABLE.name())),
        Boolean.parseBoolean(publishContext.get(PROVISIONED)));
  }

  public static boolean isProvisioned(Map<String, String> volumeContext) {
    return volumeContext.containsKey("storage.kubernetes.io/csiProvisionerIdentity");
  }

  public Map<String, String> publishContext() {
    return Map.of(ACCESS, access.name(), PROVISIONED, Boolean.toString(provisioned));
  }

  /**
   * Whether a pod's PersistentVolume is read-only. A first mode of ReadOnlyMany does not settle
   * that, because ReadWriteMany may follow it.
   *
   * @param original the pod has the PersistentVolume that was provisioned with the file system
   * @param otherVolumeWrites the node has a writable mount of another PersistentVolume
   */
  public boolean isReadOnlyFor(Use pod, boolean original, boolean otherVolumeWrites) {
    return switch (access) {
      case WRITABLE -> pod.readsOnly() && (provisioned ? !original : otherVolumeWrites);
      case READ_ONLY_BY_MODE -> pod.readsOnly() && (provisioned || !original);
      // The provisioner never sets the flag, but any other PersistentVolume may have it.
      case READ_ONLY_BY_FLAG -> !original;
    };
  }
}
