package io.kurve.objectstore;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.Bucket;
import io.kurve.objectstore.StoreFolder.Store;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProviderChain;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;

/**
 * Keys, region, server-side encryption and trusted certificates: from the bucket's store in the
 * {@link StoreFolder}, or else from the variables that the AWS tools read. The SDK's default chain
 * is not used, because it ends by asking the cloud's metadata address.
 */
record S3Settings(
    Map<String, String> variables, Optional<StoreFolder> folder, Optional<Store> store) {
  private static final String KEY_ID = "AWS_ACCESS_KEY_ID";
  private static final String SECRET = "AWS_SECRET_ACCESS_KEY";
  private static final String WEB_IDENTITY = "AWS_WEB_IDENTITY_TOKEN_FILE";
  private static final String POD_IDENTITY = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
  private static final String SSE = "KURVE_S3_SSE";
  private static final String KMS_KEY = "KURVE_S3_SSE_KMS_KEY_ID";
  private static final Pattern AMAZON_HOST =
      Pattern.compile(
          "s3[.-](?:fips\\.)?(?:dualstack\\.)?([a-z]{2}(?:-[a-z]+)+-\\d+)\\.amazonaws\\.com(?:\\.cn)?");

  static S3Settings read(Bucket bucket, Map<String, String> variables) {
    Optional<StoreFolder> folder =
        value(variables, StoreFolder.VARIABLE).map(Path::of).map(StoreFolder::new);
    return new S3Settings(variables, folder, folder.flatMap(stores -> stores.find(bucket)));
  }

  private Optional<Store> storeWithKeys() {
    return store.filter(
        own -> value(own.files(), KEY_ID).isPresent() || value(own.files(), SECRET).isPresent());
  }

  /** Whether the keys come from an IAM role, and so are renewed by the SDK. */
  boolean usesRole() {
    return storeWithKeys().isEmpty()
        && variable(KEY_ID).or(() -> variable(SECRET)).isEmpty()
        && variable(WEB_IDENTITY).or(() -> variable(POD_IDENTITY)).isPresent();
  }

  String keysRemedy() {
    if (usesRole()) {
      return "check the permissions and the trust policy of the IAM role of this pod's service account";
    }
    String variables =
        "check " + KEY_ID + " and " + SECRET + " of the servers, or of a backup's command";
    return storeWithKeys()
        .map(own -> "check the keys of object store " + own.name())
        .or(() ->
            folder.map(
                stores -> variables + ", since " + stores.path() + " has no keys for this bucket"))
        .orElse(variables);
  }

  AwsCredentialsProvider credentials() {
    // All three values come from one place: a token fits only its own keys.
    Map<String, String> keys = storeWithKeys().map(Store::files).orElse(variables);
    Optional<String> id = value(keys, KEY_ID);
    Optional<String> secret = value(keys, SECRET);
    if (id.isPresent() != secret.isPresent()) {
      throw new KurveException(
          ErrorCode.REFUSED, "only one of " + KEY_ID + " and " + SECRET + " is set", keysRemedy());
    }
    if (id.isPresent()) {
      Optional<String> token = value(keys, "AWS_SESSION_TOKEN");
      return StaticCredentialsProvider.create(
          token.isPresent()
              ? AwsSessionCredentials.create(id.get(), secret.get(), token.get())
              : AwsBasicCredentials.create(id.get(), secret.get()));
    }
    if (variable(WEB_IDENTITY).isPresent()) {
      return WebIdentityTokenFileCredentialsProvider.create();
    }
    if (variable(POD_IDENTITY).isPresent()) {
      return ContainerCredentialsProvider.builder().build();
    }
    return AwsCredentialsProviderChain.builder()
        .credentialsProviders(
            ProfileCredentialsProvider.create(), AnonymousCredentialsProvider.create())
        .reuseLastProviderEnabled(false)
        .build();
  }

  Region region(Bucket bucket) {
    return bucket
        .region()
        .or(() -> store.flatMap(own -> own.bucket().region()))
        .or(() ->
            Optional.of(AMAZON_HOST.matcher(bucket.endpoint().getHost()))
                .filter(Matcher::matches)
                .map(host -> host.group(1)))
        .or(() -> variable("AWS_REGION"))
        .or(() -> variable("AWS_DEFAULT_REGION"))
        .map(Region::of)
        .orElse(Region.US_EAST_1);
  }

  Optional<HttpProxy> proxy(Bucket bucket) {
    return HttpProxy.of(bucket, this::variable);
  }

  boolean hasProxyOnlyForHttp(Bucket bucket) {
    return HttpProxy.isOnlyForHttp(bucket, this::variable);
  }

  /** Adds the headers for server-side encryption, if that is configured. */
  void encrypt(PutObjectRequest.Builder request) {
    Map<String, String> source =
        store
            .map(Store::files)
            .filter(files -> value(files, SSE).isPresent() || value(files, KMS_KEY).isPresent())
            .orElse(variables);
    Optional<String> key = value(source, KMS_KEY);
    Optional<String> method = value(source, SSE).or(() -> key.map(_ -> "aws:kms"));
    if (method.isPresent()
        && !List.of("aws:kms", "aws:kms:dsse").contains(method.get())
        && !(method.get().equals("AES256") && key.isEmpty())) {
      throw new KurveException(
          ErrorCode.REFUSED,
          SSE + " cannot be '" + method.get() + "'",
          "set it to aws:kms or aws:kms:dsse, or to AES256 without " + KMS_KEY);
    }
    method.ifPresent(request::serverSideEncryption);
    key.ifPresent(request::ssekmsKeyId);
  }

  String encryptionRemedy() {
    return store
            .map(own ->
                "set serverSideEncryption of object store " + own.name() + ", or " + SSE + ",")
            .orElse("set " + SSE)
        + " to AES256 or aws:kms";
  }

  /** Empty to trust the JDK's certificate authorities. */
  Optional<TrustManager[]> trust() {
    Optional<String> own = store.flatMap(found -> value(found.files(), "ca.crt"));
    if (own.isPresent()) {
      return Optional.of(
          trusting(
              "the CA of object store " + store.orElseThrow().name(),
              () -> new ByteArrayInputStream(own.get().getBytes(StandardCharsets.UTF_8))));
    }
    return variable("AWS_CA_BUNDLE")
        .map(file -> trusting("AWS_CA_BUNDLE " + file, () -> Files.newInputStream(Path.of(file))));
  }

  private interface Pem {
    InputStream open() throws IOException;
  }

  private static TrustManager[] trusting(String source, Pem pem) {
    try (InputStream in = pem.open()) {
      Collection<? extends Certificate> certificates =
          CertificateFactory.getInstance("X.509").generateCertificates(in);
      KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
      trusted.load(null, null);
      for (Certificate certificate : certificates) {
        trusted.setCertificateEntry("ca-" + trusted.size(), certificate);
      }
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(trusted);
      return factory.getTrustManagers();
    } catch (IOException | GeneralSecurityException unreadable) {
      throw new KurveException(
          ErrorCode.REFUSED,
          source + " is unreadable: " + PlainWords.of(unreadable),
          "provide certificates in PEM format",
          unreadable);
    }
  }

  private Optional<String> variable(String name) {
    return value(variables, name);
  }

  /** Secrets that were made with `echo` end in a line break. */
  private static Optional<String> value(Map<String, String> values, String name) {
    return Optional.ofNullable(values.get(name))
        .map(String::strip)
        .filter(value -> !value.isEmpty());
  }

  /** Without the keys. */
  @Override
  public String toString() {
    return "settings of " + store.map(Store::name).orElse("the environment");
  }
}
