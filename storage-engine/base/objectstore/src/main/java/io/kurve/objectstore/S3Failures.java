package io.kurve.objectstore;

import io.kurve.core.failure.BucketFault;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.Bucket;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.xml.stream.XMLStreamException;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;

/** Turns the SDK's exceptions for one request into errors with their real cause and remedy. */
record S3Failures(Bucket bucket, S3Settings settings, Verb verb, String key) {
  enum Verb {
    GET,
    PUT,
    DELETE,
    LIST
  }

  /** Answers below 500 after which the same request may succeed. */
  private static final Set<String> TRANSIENT =
      Set.of(
          "RequestTimeout",
          "BadDigest",
          "IncompleteBody",
          "XAmzContentSHA256Mismatch",
          "OperationAborted");

  private static final Pattern REGION = Pattern.compile("<Region>([\\w-]+)</Region>");
  private static final String CHECK_SERVER =
      "check the endpoint, and that the S3 server is running";
  private static final String CHECK_ADDRESS =
      "check that the URL has the scheme, host and port of the S3 API, not of a web console, and that the bucket is in its path and not in its host name";

  KurveException of(Exception failure) {
    return switch (failure) {
      case KurveException known -> known;
      // While the SDK cannot renew a role's keys, it sends the expired ones.
      case AwsServiceException answer
          when code(answer).equals("ExpiredToken") && settings.usesRole() ->
          error(
                  ErrorCode.UNAVAILABLE,
                  "failed: the keys of the IAM role have expired, and could not be renewed",
                  "check that this pod reaches STS or the Pod Identity agent; "
                      + settings.keysRemedy(),
                  answer)
              .with(BucketFault.UNAVAILABLE);
      case AwsServiceException answer -> {
        KurveException error = answered(answer);
        yield faultOf(answer).map(error::with).orElse(error);
      }
      case Exception other -> unanswered(other).with(BucketFault.UNAVAILABLE);
    };
  }

  KurveException notS3() {
    return error(
        ErrorCode.REFUSED,
        "got an answer that is not from an S3 bucket",
        CHECK_ADDRESS + styleRemedy(),
        null);
  }

  KurveException missing() {
    return error(
        ErrorCode.NOT_FOUND,
        "found no such object",
        "check who deletes objects in the bucket",
        null);
  }

  private KurveException unanswered(Exception failure) {
    List<Throwable> causes = PlainWords.causes(failure);
    Predicate<Class<?>> has = type -> causes.stream().anyMatch(type::isInstance);
    String detail = PlainWords.of(failure);
    if (has.test(UnknownHostException.class)) {
      return failed(
          "the host name is unknown (" + detail + ")",
          "check the endpoint and DNS" + styleRemedy(),
          failure);
    }
    if (has.test(ApiCallTimeoutException.class)
        || has.test(ApiCallAttemptTimeoutException.class)
        || has.test(InterruptedIOException.class)) {
      return failed(
          "the server did not answer in time",
          CHECK_SERVER + (verb == Verb.PUT ? "; uploads need at least 40 KB/s" : ""),
          failure);
    }
    if (has.test(CertificateExpiredException.class)
        || has.test(CertificateNotYetValidException.class)) {
      return failed(
          "the server's certificate is not valid now (" + detail + ")",
          "renew the certificate, or correct this host's clock",
          failure);
    }
    if (has.test(CertPathBuilderException.class) || has.test(CertPathValidatorException.class)) {
      return failed(
          "the server's certificate is not trusted",
          "if the server has a private CA, add its certificate to the object store, or name it in AWS_CA_BUNDLE",
          failure);
    }
    if (has.test(SSLPeerUnverifiedException.class) || has.test(CertificateException.class)) {
      return failed(
          "the server's certificate does not fit (" + detail + ")",
          "use a host name that the certificate has" + styleRemedy(),
          failure);
    }
    if (has.test(SSLException.class)) {
      return failed(
          "there is no TLS connection (" + detail + ")",
          CHECK_SERVER + "; if this port has no TLS, start the URL with http://",
          failure);
    }
    // The parser also reports a listing that was cut off, and then has the cause inside.
    if (causes.getLast() instanceof XMLStreamException malformed
        && !(malformed.getNestedException() instanceof IOException)) {
      return failed("the answer is not from an S3 bucket", CHECK_ADDRESS, failure);
    }
    return failed(detail, CHECK_SERVER, failure);
  }

  private KurveException failed(String cause, String remedy, Exception failure) {
    return error(
        ErrorCode.UNAVAILABLE, "failed: " + cause + route(), remedy + proxyRemedy(), failure);
  }

  private KurveException answered(AwsServiceException answer) {
    int status = answer.statusCode();
    String code = code(answer);
    String text =
        "was answered with "
            + PlainWords.oneLine(
                status
                    + " "
                    + code
                    + " "
                    + Objects.requireNonNullElse(answer.awsErrorDetails().errorMessage(), ""));
    if (code.equals("NoSuchKey") && verb != Verb.LIST) {
      return error(ErrorCode.NOT_FOUND, text, missing().cure(), answer);
    }
    if (code.equals("InvalidObjectState")) {
      return error(
          ErrorCode.BAD_STORE,
          text,
          "the object is archived; retrieve the objects from the archive storage class, and remove the lifecycle rule that moves them there",
          answer);
    }
    boolean temporary =
        (status >= 500 && status != 501)
            || status == 429
            || status == 408
            || TRANSIENT.contains(code);
    // An answer without S3's code may be the proxy's own.
    return error(
        temporary ? ErrorCode.UNAVAILABLE : ErrorCode.REFUSED,
        text + (code.isEmpty() ? route() : ""),
        (temporary ? "check the S3 server" : remedy(answer))
            + (code.isEmpty() ? proxyRemedy() : ""),
        answer);
  }

  private static Optional<BucketFault> faultOf(AwsServiceException answer) {
    int status = answer.statusCode();
    if (status >= 500) {
      return Optional.of(BucketFault.UNAVAILABLE);
    }
    boolean denied =
        switch (code(answer)) {
          case "ExpiredToken", "InvalidToken" -> true;
          case "InvalidObjectState", "RequestTimeTooSkewed" -> false;
          default -> status == 401 || status == 403;
        };
    return denied ? Optional.of(BucketFault.DENIED) : Optional.empty();
  }

  static String code(AwsServiceException answer) {
    return Objects.requireNonNullElse(answer.awsErrorDetails().errorCode(), "");
  }

  private String remedy(AwsServiceException answer) {
    return switch (code(answer)) {
      case "ExpiredToken",
          "ExpiredTokenException",
          "TokenRefreshRequired",
          "InvalidToken",
          "InvalidTokenId" ->
          "the session token has expired or is invalid; renew AWS_SESSION_TOKEN with its keys, or use keys that do not expire: "
              + settings.keysRemedy();
      case "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidIdentityToken" ->
          settings.keysRemedy();
      case "RequestTimeTooSkewed" -> "correct the clock of this host or of the S3 server";
      case "PermanentRedirect",
          "TemporaryRedirect",
          "AuthorizationHeaderMalformed",
          "IllegalLocationConstraintException",
          "InvalidRegion" ->
          regionRemedy(answer);
      case "NoSuchBucket", "InvalidBucketName" ->
          "create the bucket "
              + bucket.name()
              + ", or correct the URL, whose path starts with the bucket's name";
      case "QuotaExceeded", "XMinioAdminBucketQuotaExceeded" ->
          "raise the bucket's quota, or free space in the bucket";
      default -> remedyByStatus(answer);
    };
  }

  private String remedyByStatus(AwsServiceException answer) {
    return switch (answer.statusCode()) {
      case 301, 302, 307, 308 ->
          region(answer).isPresent()
              ? regionRemedy(answer)
              : "the server redirects"
                  + header(answer, "Location")
                      .map(target -> " to " + target.replaceFirst("\\?.*", ""))
                      .orElse("")
                  + "; "
                  + CHECK_ADDRESS;
      case 401, 403 -> permissionRemedy() + "; " + settings.keysRemedy();
      case 407 -> "give the proxy's login as http://USER:PASSWORD@HOST:PORT";
      case 413 -> "let the proxy in front of the S3 server accept bodies of at least 5 MiB";
      // Every command lists first, so the address is right by the time of a PUT.
      default ->
          verb == Verb.PUT
              ? "check that the server supports the server-side encryption and the KMS key that are set; if it demands encryption, "
                  + settings.encryptionRemedy()
              : CHECK_ADDRESS
                  + (bucket.endpoint().getScheme().equals("http")
                      ? "; if this port has TLS, start the URL with https://"
                      : "");
    };
  }

  private String permissionRemedy() {
    return switch (verb) {
      case GET -> "the keys must allow reading (s3:GetObject) and listing (s3:ListBucket)";
      case LIST -> "the keys must allow listing (s3:ListBucket) below the URL's prefix";
      case DELETE -> "the keys must allow deleting (s3:DeleteObject)";
      case PUT ->
          "the keys must allow writing (s3:PutObject); if a policy demands server-side encryption, "
              + settings.encryptionRemedy();
    };
  }

  private static String regionRemedy(AwsServiceException answer) {
    Optional<String> region = region(answer);
    return "the bucket is in %s; use that region's endpoint, and set region=%s in the URL or the object store"
        .formatted(
            region.map(name -> "region " + name).orElse("another region"), region.orElse("REGION"));
  }

  private static Optional<String> region(AwsServiceException answer) {
    return header(answer, "x-amz-bucket-region")
        .or(() ->
            Optional.ofNullable(answer.awsErrorDetails().rawResponse())
                .map(body -> REGION.matcher(body.asString(StandardCharsets.ISO_8859_1)))
                .filter(Matcher::find)
                .map(found -> found.group(1)));
  }

  private static Optional<String> header(AwsServiceException answer, String name) {
    return Optional.ofNullable(answer.awsErrorDetails().sdkHttpResponse())
        .flatMap(response -> response.firstMatchingHeader(name))
        .map(PlainWords::oneLine);
  }

  private String styleRemedy() {
    return bucket.hostStyle()
        ? "; style=host puts the bucket's name before the host name, so try without it"
        : "";
  }

  private String route() {
    return settings.proxy(bucket).map(proxy -> ", through " + proxy).orElse("");
  }

  private String proxyRemedy() {
    if (settings.hasProxyOnlyForHttp(bucket)) {
      return "; HTTP_PROXY does not apply to https://, so set HTTPS_PROXY if the server needs the proxy";
    }
    return settings.proxy(bucket).isPresent()
        ? "; check the proxy, or add the server to NO_PROXY"
        : "";
  }

  private KurveException error(
      ErrorCode code, String outcome, String remedy, @Nullable Exception cause) {
    return new KurveException(
        code, "S3 at %s: %s %s %s".formatted(bucket, verb, key, outcome), remedy, cause);
  }
}
