package io.kurve.operator.kubernetes;

import java.util.Map;

/** Where a pod finds the key that encrypts backups or recovery points. */
public final class EncryptionKeyMount {
  /** The item of a Secret that holds an encryption key. */
  public static final String KEY_ITEM = "encryption-key";

  private static final String KEY_FOLDER = "/etc/kurve-encryption";
  static final String KEY_FILE = KEY_FOLDER + "/" + KEY_ITEM;

  private EncryptionKeyMount() {}

  /** For the layer encryption-key, which mounts the Secret at {@link #KEY_FILE}. */
  static Map<String, String> keyValues(String secret) {
    return Map.of("keySecret", secret, "keyFolder", KEY_FOLDER, "keyItem", KEY_ITEM);
  }
}
