package io.kurve.crypto;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import javax.crypto.KDF;
import javax.crypto.spec.HKDFParameterSpec;

/** Derives one key for each purpose from a random secret, with HKDF-SHA256 and no salt. */
public final class Hkdf {
  private Hkdf() {}

  /**
   * @param purpose HKDF's {@code info}, in UTF-8. It is a part of the stored format.
   */
  public static byte[] derive(byte[] secret, String purpose, int keyBytes) {
    byte[] info = purpose.getBytes(StandardCharsets.UTF_8);
    try {
      return KDF.getInstance("HKDF-SHA256")
          .deriveData(HKDFParameterSpec.ofExtract().addIKM(secret).thenExpand(info, keyBytes));
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("every JDK has HKDF-SHA256", impossible);
    }
  }
}
