package io.kurve.objectstore;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.object.Bucket;
import io.kurve.core.object.InspectableStore;
import io.kurve.objectstore.S3Failures.Verb;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.LifecycleRule;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * A bucket of an S3 server. Each call runs on a virtual thread, and the SDK tries it up to three
 * times. Keys are complete: the caller adds the bucket's prefix.
 */
public final class S3ObjectStore implements InspectableStore, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(S3ObjectStore.class);
  private static final int MAX_CALLS = 1024;
  private static final int RANGE_NOT_SATISFIABLE = 416;
  private static final int FORBIDDEN = 403;
  private static final int LARGE_UPLOAD_BYTES = 64 << 10;
  private static final Duration CHECK_TIME = Duration.ofSeconds(10);

  /** Audit logs record each denied call, and may raise alarms. */
  private static final Duration DENIAL_PAUSE = Duration.ofDays(1);

  // A transfer's time limit grows by a second for this many bytes. Downloads get more time, because
  // all of them share the link at once, and the socket's timeout ends one that stalls.
  private static final int UPLOAD_BYTES_PER_SECOND = 64 << 10;
  private static final int DOWNLOAD_BYTES_PER_SECOND = 4 << 10;

  private final Bucket bucket;
  private final S3Clients clients;
  private final Semaphore calls = new Semaphore(MAX_CALLS);
  private final UploadWindow window = new UploadWindow(System::nanoTime);

  private final LongSupplier nanoTime;
  private final VersioningCheck versioning;
  private volatile Optional<Denial> rulesDenied = Optional.empty();

  private record Denial(S3Settings settings, long atNanos) {}

  /** Takes keys, region and certificates from this process's environment. */
  public S3ObjectStore(Bucket bucket) {
    this(bucket, System.getenv());
  }

  /**
   * @param variables KURVE_OBJECT_STORES, AWS_ACCESS_KEY_ID and the other variables of the AWS
   *     tools
   */
  public S3ObjectStore(Bucket bucket, Map<String, String> variables) {
    this(bucket, variables, System::nanoTime);
  }

  S3ObjectStore(Bucket bucket, Map<String, String> variables, LongSupplier nanoTime) {
    this.bucket = bucket;
    this.nanoTime = nanoTime;
    this.versioning = new VersioningCheck(nanoTime);
    this.clients = new S3Clients(bucket, variables);
  }

  @Override
  public CompletionStage<Void> put(String key, ByteBuffer content) {
    UploadBody body = new UploadBody(content);
    return start(
            () -> {
              PutObjectResponse response =
                  body.length() < LARGE_UPLOAD_BYTES ? upload(key, body) : uploadInTurn(key, body);
              versioning.afterPut(response, () -> readBack(key, body.length()));
              return response;
            })
        .thenAccept(_ -> {});
  }

  private GetObjectResponse readBack(String key, int length) {
    return call(
        Verb.GET,
        key,
        (s3, _) ->
            s3.client
                .getObjectAsBytes(request ->
                    request
                        .bucket(bucket.name())
                        .key(key)
                        .range(length == 0 ? null : "bytes=0-0")
                        .overrideConfiguration(limits -> limits.apiCallTimeout(CHECK_TIME)))
                .response());
  }

  private PutObjectResponse uploadInTurn(String key, UploadBody body) {
    UploadWindow.Permit permit = window.acquire(body.length()).join();
    try {
      PutObjectResponse response = upload(key, body);
      window.succeeded(permit);
      return response;
    } catch (RuntimeException | Error failure) {
      window.failed(permit, failure);
      throw failure;
    }
  }

  private PutObjectResponse upload(String key, UploadBody body) {
    Duration time = S3Clients.ATTEMPT_TIME.plusSeconds(body.length() / UPLOAD_BYTES_PER_SECOND);
    return call(
        Verb.PUT,
        key,
        (s3, _) -> {
          PutObjectRequest.Builder request =
              PutObjectRequest.builder()
                  .bucket(bucket.name())
                  .key(key)
                  // With the digest, the server refuses an upload that was damaged in transit.
                  .contentMD5(body.md5AsBase64())
                  // The caller repeats an upload that has timed out, and by then the window is
                  // smaller.
                  .overrideConfiguration(
                      limits -> limits.apiCallAttemptTimeout(time).apiCallTimeout(time));
          s3.settings.encrypt(request);
          S3Client client = body.length() < LARGE_UPLOAD_BYTES ? s3.client : s3.uploader();
          return client.putObject(request.build(), body.toRequestBody());
        });
  }

  @Override
  public CompletionStage<ByteBuffer> get(String key, long offset, int length) {
    if (length == 0) {
      return CompletableFuture.completedStage(ByteBuffer.allocate(0));
    }
    Duration time = S3Clients.ATTEMPT_TIME.plusSeconds(length / DOWNLOAD_BYTES_PER_SECOND);
    return run(
        Verb.GET,
        key,
        (s3, failures) -> {
          try {
            return s3.client.getObject(
                request ->
                    request
                        .bucket(bucket.name())
                        .key(key)
                        .overrideConfiguration(limits -> limits.apiCallAttemptTimeout(time))
                        .range("bytes=" + offset + "-" + (offset + length - 1)),
                (response, body) -> readRange(response, body, offset, length));
          } catch (S3Exception answer) {
            if (answer.statusCode() == RANGE_NOT_SATISFIABLE) {
              return ByteBuffer.allocate(0);
            }
            throw hidesMissingObject(answer, key) ? failures.missing() : answer;
          }
        });
  }

  private static ByteBuffer readRange(
      GetObjectResponse response, InputStream body, long offset, int length) {
    try {
      // A server may ignore the range and send the whole object.
      if (response.contentRange() == null) {
        body.skipNBytes(offset);
      }
      // The length may be only a limit, far above the object's size.
      Long announced = response.contentLength();
      if (announced == null) {
        return ByteBuffer.wrap(body.readNBytes(length));
      }
      byte[] bytes = new byte[Math.clamp(announced, 0, length)];
      return ByteBuffer.wrap(bytes).slice(0, body.readNBytes(bytes, 0, bytes.length));
    } catch (IOException cut) {
      throw RetryableException.create("the transfer was cut off", cut);
    }
  }

  @Override
  public CompletionStage<Void> delete(String key) {
    return run(
            Verb.DELETE,
            key,
            (s3, failures) -> {
              try {
                return s3.client.deleteObject(request -> request.bucket(bucket.name()).key(key));
              } catch (S3Exception answer) {
                throw hidesMissingObject(answer, key) ? failures.missing() : answer;
              }
            })
        .handle((_, thrown) -> {
          // Some servers answer NoSuchKey where Amazon S3 answers with success.
          if (thrown != null
              && !(Stages.cause(thrown) instanceof KurveException known
                  && known.code() == ErrorCode.NOT_FOUND)) {
            throw new CompletionException(Stages.cause(thrown));
          }
          return null;
        });
  }

  /** Some servers deny access to a missing object unless the keys may list the whole bucket. */
  private boolean hidesMissingObject(S3Exception answer, String key) {
    return answer.statusCode() == FORBIDDEN
        && S3Failures.code(answer).equals("AccessDenied")
        && page(key, "", 1).stream().noneMatch(listed -> listed.key().equals(key));
  }

  @Override
  public CompletionStage<List<Listed>> inspect(String prefix, String after, int limit) {
    return start(() -> page(prefix, after, limit));
  }

  private List<Listed> page(String prefix, String after, int limit) {
    return call(
        Verb.LIST,
        prefix,
        (s3, failures) -> {
          for (ListObjectsV2Response page :
              s3.client.listObjectsV2Paginator(request ->
                  request
                      .bucket(bucket.name())
                      .prefix(prefix)
                      .startAfter(after.isEmpty() ? null : after)
                      .maxKeys(limit))) {
            // S3 may send an empty page that is not the last.
            if (!page.contents().isEmpty()) {
              return page.contents().stream().map(S3ObjectStore::listed).toList();
            }
            // The SDK takes any XML, such as a web page, for an empty listing.
            if (page.name() == null && page.isTruncated() == null && page.keyCount() == null) {
              throw failures.notS3();
            }
          }
          return List.of();
        });
  }

  private static Listed listed(S3Object object) {
    return new Listed(
        object.key(),
        Objects.requireNonNullElse(object.size(), 0L),
        LifecycleRules.isArchive(object.storageClassAsString()));
  }

  /**
   * The bucket's settings that harm the objects below the prefix, each with its remedy. Versioning
   * shows only after a PUT. Never fails.
   */
  public CompletionStage<List<Reason>> warnings(String prefix) {
    return run(Verb.GET, "?lifecycle", (s3, _) -> rules(s3))
        .exceptionally(failure -> {
          // The usual case: the bucket has no rules, or the keys may not read them.
          LOG.debug("no lifecycle rules are known: {}", Stages.cause(failure).getMessage());
          return List.of();
        })
        .thenApply(
            rules -> new LifecycleRules(bucket, prefix, rules).warnings(versioning.isVersioned()));
  }

  private List<LifecycleRule> rules(S3Clients.Shared s3) {
    long now = nanoTime.getAsLong();
    if (rulesDenied
        .filter(last ->
            last.settings().equals(s3.settings) && now - last.atNanos() < DENIAL_PAUSE.toNanos())
        .isPresent()) {
      return List.of();
    }
    try {
      return s3.client
          .getBucketLifecycleConfiguration(request ->
              request
                  .bucket(bucket.name())
                  .overrideConfiguration(limits -> limits.apiCallTimeout(CHECK_TIME)))
          .rules();
    } catch (S3Exception answer) {
      if (answer.statusCode() == FORBIDDEN) {
        rulesDenied = Optional.of(new Denial(s3.settings, now));
      }
      throw answer;
    }
  }

  private <T> CompletionStage<T> run(
      Verb verb, String key, BiFunction<S3Clients.Shared, S3Failures, T> request) {
    return start(() -> call(verb, key, request));
  }

  private <T> CompletionStage<T> start(Supplier<T> work) {
    if (!calls.tryAcquire()) {
      return CompletableFuture.failedStage(
          new KurveException(
              ErrorCode.UNAVAILABLE,
              MAX_CALLS + " calls wait for S3 at " + bucket,
              "check the S3 server"));
    }
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return work.get();
          } finally {
            calls.release();
          }
        },
        Thread.ofVirtual().name("s3")::start);
  }

  private <T> T call(Verb verb, String key, BiFunction<S3Clients.Shared, S3Failures, T> request) {
    try (S3Clients.Shared shared = clients.acquire()) {
      S3Failures failures = new S3Failures(bucket, shared.settings, verb, key);
      try {
        return request.apply(shared, failures);
      } catch (RuntimeException failure) {
        clients.doubtSettings();
        throw failures.of(failure);
      }
    }
  }

  /** Whether this process has a folder of stores that lacks the bucket. Reads the folder. */
  public static boolean isUnlisted(Bucket bucket) {
    S3Settings settings = S3Settings.read(bucket, System.getenv());
    return settings.folder().isPresent() && settings.store().isEmpty();
  }

  @Override
  public void close() {
    clients.close();
  }
}
