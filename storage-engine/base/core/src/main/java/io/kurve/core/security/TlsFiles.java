package io.kurve.core.security;

/** The names of the files in a role's TLS folder, which are also the keys of its Secret. */
public final class TlsFiles {
  /** The trusted certificate authorities, as PEM. */
  public static final String AUTHORITIES = "ca.crt";

  /** The role's certificate, as PEM. */
  public static final String CERTIFICATE = "tls.crt";

  /** The certificate's private key, as PKCS#8 in PEM. */
  public static final String KEY = "tls.key";

  /** One word of {@link TlsMode}. Without this file, TLS is required. */
  public static final String MODE = "mode";

  private TlsFiles() {}
}
