package io.kurve.core.security;

import java.security.MessageDigest;

/** The secret from which the keys of one volume or file system are derived. Immutable. */
public final class DataKey {
  public static final int BYTES = 32;

  private final byte[] secret;

  public DataKey(byte[] secret) {
    if (secret.length != BYTES) {
      throw new IllegalArgumentException(
          "a data key has " + BYTES + " bytes, not " + secret.length);
    }
    this.secret = secret.clone();
  }

  /** A copy of the secret. */
  public byte[] bytes() {
    return secret.clone();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof DataKey key && MessageDigest.isEqual(secret, key.secret);
  }

  /** Constant, so that no hash reveals a part of the secret. */
  @Override
  public int hashCode() {
    return BYTES;
  }

  @Override
  public String toString() {
    return "a data key";
  }
}
