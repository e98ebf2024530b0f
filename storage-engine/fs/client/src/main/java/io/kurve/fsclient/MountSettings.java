package io.kurve.fsclient;

import io.kurve.core.security.WrappedKey;
import java.util.Map;
import java.util.Optional;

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

  /** The note with the URL of the bucket that holds the slices, if one does. */
  public static final String BUCKET = "bucket";

  /** The note with the wrapped key of the metadata volume, if the file system is encrypted. */
  public static final String WRAPPED_KEY = "wrappedKey";

  public Optional<WrappedKey> wrappedKey() {
    return Optional.ofNullable(notes.get(WRAPPED_KEY)).map(WrappedKey::parseText);
  }

  public boolean hasBucket() {
    return notes.containsKey(BUCKET);
  }

  public boolean enforcesAcls() {
    return Boolean.parseBoolean(notes.get(ACLS));
  }

  public boolean readOnly() {
    return Boolean.parseBoolean(notes.get(READ_ONLY));
  }
}
