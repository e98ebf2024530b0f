package io.kurve.objectstore;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.Bucket;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * The SDK's client for one bucket, replaced when its settings change. It is built on first use:
 * loading the SDK takes a second, which no event loop may wait for.
 */
final class S3Clients implements AutoCloseable {
  private static final int CONNECTIONS = 32;
  private static final Duration CONNECT_TIME = Duration.ofSeconds(5);
  private static final Duration IDLE_TIME = Duration.ofSeconds(30);
  static final Duration ATTEMPT_TIME = Duration.ofSeconds(60);
  private static final Duration SETTINGS_LIFE = Duration.ofSeconds(1);

  /** A large upload looks idle while it drains from the buffers of the kernel and of proxies. */
  private static final Duration UPLOAD_IDLE_TIME = Duration.ofMinutes(5);

  /** A client with the count of its users. Each user closes it once. */
  final class Shared implements AutoCloseable {
    final S3Settings settings;
    final S3Client client;
    private volatile @Nullable S3Client uploader;

    /** Being the current client counts as a use. */
    private int users = 1;

    private Shared(S3Settings settings) {
      this.settings = settings;
      this.client = build(settings, IDLE_TIME);
    }

    /** The client for large uploads. */
    synchronized S3Client uploader() {
      S3Client built = uploader;
      if (built == null) {
        built = build(settings, UPLOAD_IDLE_TIME);
        uploader = built;
      }
      if (closed) {
        closeClients();
        throw closedError();
      }
      return built;
    }

    private void closeClients() {
      client.close();
      Optional.ofNullable(uploader).ifPresent(S3Client::close);
    }

    @Override
    public void close() {
      synchronized (S3Clients.this) {
        if (--users == 0) {
          closeClients();
        }
      }
    }
  }

  private final Bucket bucket;
  private final Map<String, String> variables;

  // Volatile, so that closing need not wait while a client is built.
  private volatile @Nullable Shared current;
  private volatile boolean closed;
  private long readAtNanos;
  private boolean stale;

  S3Clients(Bucket bucket, Map<String, String> variables) {
    this.bucket = bucket;
    this.variables = Map.copyOf(variables);
  }

  synchronized Shared acquire() {
    Shared shared = current;
    if (!closed
        && (shared == null || stale || System.nanoTime() - readAtNanos > SETTINGS_LIFE.toNanos())) {
      S3Settings settings = S3Settings.read(bucket, variables);
      if (shared == null || !shared.settings.equals(settings)) {
        Shared replaced = shared;
        shared = open(settings);
        current = shared;
        if (replaced != null) {
          replaced.close();
        }
      }
      readAtNanos = System.nanoTime();
      stale = false;
    }
    if (closed || shared == null) {
      close();
      throw closedError();
    }
    shared.users++;
    return shared;
  }

  private Shared open(S3Settings settings) {
    try {
      return new Shared(settings);
    } catch (KurveException known) {
      throw known;
    } catch (RuntimeException invalid) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          "the settings for S3 at " + bucket + " are invalid: " + PlainWords.of(invalid),
          "check the AWS_* and proxy variables, and the AWS profile",
          invalid);
    }
  }

  private KurveException closedError() {
    return new KurveException(ErrorCode.UNAVAILABLE, "the client of " + bucket + " is closed", "");
  }

  /** After a failure, the next call reads the settings again at once. */
  synchronized void doubtSettings() {
    stale = true;
  }

  private S3Client build(S3Settings settings, Duration idleTime) {
    // Profiles and web identities have chains of their own inside the SDK, which would ask the
    // instance metadata address for a region or keys. The SDK has only this global switch.
    System.setProperty(SdkSystemSetting.AWS_EC2_METADATA_DISABLED.property(), "true");
    // The SDK would take HTTP_PROXY for every endpoint.
    ProxyConfiguration.Builder proxy =
        ProxyConfiguration.builder().useEnvironmentVariableValues(false);
    settings.proxy(bucket).ifPresent(chosen -> chosen.configure(proxy));
    Apache5HttpClient.Builder http =
        Apache5HttpClient.builder()
            .maxConnections(CONNECTIONS)
            .connectionTimeout(CONNECT_TIME)
            .connectionAcquisitionTimeout(ATTEMPT_TIME)
            .socketTimeout(idleTime)
            .proxyConfiguration(proxy.build())
            .expectContinueEnabled(false);
    settings.trust().ifPresent(managers -> http.tlsTrustManagersProvider(() -> managers));
    return S3Client.builder()
        .defaultsMode(DefaultsMode.STANDARD)
        .endpointOverride(bucket.endpoint())
        // The URL names the endpoint, and the SDK refuses it if the environment asks for a variant.
        .dualstackEnabled(false)
        .fipsEnabled(false)
        .forcePathStyle(!bucket.hostStyle())
        .region(settings.region(bucket))
        .credentialsProvider(settings.credentials())
        .putAuthScheme(new UnsignedPayloadScheme())
        // Other S3 servers reject the chunks and trailers that the SDK sends by default.
        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
        .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
        .overrideConfiguration(all -> all.apiCallAttemptTimeout(ATTEMPT_TIME))
        .httpClientBuilder(http)
        .build();
  }

  /** Also ends the calls in progress. */
  @Override
  public void close() {
    closed = true;
    Shared shared = current;
    if (shared != null) {
      shared.closeClients();
    }
  }
}
