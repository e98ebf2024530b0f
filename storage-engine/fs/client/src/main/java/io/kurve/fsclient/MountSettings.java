package io.kurve.fsclient;

import java.util.Map;

/**
 * What a mount is started with. The settings are stored in its cache folder.
 *
 * @param mountId never used twice, such as a UUID; it names the mount's folder
 * @param fileSystem the file system's name, for messages and metrics
 * @param notes whatever else the host's successor needs, such as the mount point and the bucket
 */
public record MountSettings(
    String mountId,
    String fileSystem,
    String host,
    String bootId,
    CacheMode mode,
    Map<String, String> notes) {
  public MountSettings {
    notes = Map.copyOf(notes);
  }

  /** The note that is "true" for a read-only mount. */
  public static final String READ_ONLY = "readOnly";

  /** The note that is "true" if the mount's kernel connection enforces ACLs. */
  public static final String ACLS = "acls";

  public boolean enforcesAcls() {
    return Boolean.parseBoolean(notes.get(ACLS));
  }

  public boolean readOnly() {
    return Boolean.parseBoolean(notes.get(READ_ONLY));
  }
}
