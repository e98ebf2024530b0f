package io.kurve.objectstore;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.BucketFault;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.SharedFileSystem.Problem;
import io.kurve.core.object.Bucket;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.URL;
import java.net.UnknownHostException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.services.s3.model.S3Exception;

class S3FailuresTest {
  private static final String URL = "http://127.0.0.1:8333/files/kurve?region=eu-west-1";

  private static Optional<BucketFault> fault(String action, Exception failure) {
    return Problem.of(explain(action, failure)).during("collection").bucketFault();
  }

  private static KurveException explain(String action, Exception failure) {
    Bucket bucket = Bucket.parse(URL);
    String[] words = action.split(" ", 2);
    return new S3Failures(
            bucket, S3Settings.read(bucket, Map.of()), S3Failures.Verb.valueOf(words[0]), words[1])
        .of(failure);
  }

  private static Exception answer(int status, String code) {
    return S3Exception.builder()
        .statusCode(status)
        .awsErrorDetails(AwsErrorDetails.builder().errorCode(code).build())
        .build();
  }

  @Test
  void aServerThatIsDownOrFailsIsUnavailable() {
    BucketFault unavailable = BucketFault.UNAVAILABLE;
    assertThat(fault("GET a/owner", new ConnectException("refused"))).contains(unavailable);
    assertThat(fault("LIST ", answer(503, "SlowDown"))).contains(unavailable);
  }

  @Test
  void wrongKeysAreDenied() {
    assertThat(fault("PUT a/b", answer(403, "SignatureDoesNotMatch"))).contains(BucketFault.DENIED);
  }

  @Test
  void aMissingBucketIsNeither() {
    assertThat(fault("LIST a/", answer(404, "NoSuchBucket"))).isEmpty();
  }

  @Test
  void failuresOfTheConnectionAreInPlainWords() {
    Map.of(
            new SocketTimeoutException(),
            "did not answer in time",
            new UnknownHostException("s3"),
            "DNS",
            new CertificateExpiredException(),
            "renew the certificate",
            new CertPathBuilderException(),
            "AWS_CA_BUNDLE",
            new CertificateException("no such name"),
            "use a host name",
            new IOException("java.net.SocketException: Broken pipe"),
            "Broken pipe")
        .forEach((cause, words) ->
            assertThat(explain("GET a", new IOException(cause)).oneLine())
                .contains(words)
                .doesNotContain("Exception", "java."));
  }

  @Test
  void anAmazonEndpointGivesTheRegion() {
    Bucket bucket = Bucket.parse("https://s3.dualstack.eu-west-1.amazonaws.com/b");
    assertThat(S3Settings.read(bucket, Map.of("AWS_REGION", "us-east-2")).region(bucket).id())
        .isEqualTo("eu-west-1");
  }

  @Test
  void theCodeDecidesWhetherTheKeysAreToBlame() {
    assertThat(fault("PUT a", answer(400, "ExpiredToken"))).contains(BucketFault.DENIED);

    assertThat(fault("GET a", answer(403, "InvalidObjectState"))).isEmpty();
    assertThat(fault("GET a", answer(403, "RequestTimeTooSkewed"))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "AWS_WEB_IDENTITY_TOKEN_FILE, UNAVAILABLE",
    "AWS_CONTAINER_CREDENTIALS_FULL_URI, UNAVAILABLE",
    "AWS_ACCESS_KEY_ID, REFUSED"
  })
  void expiredKeysAreTemporaryOnlyIfARoleRenewsThem(String variable, ErrorCode expected) {
    Bucket bucket = Bucket.parse(URL);
    S3Settings settings = S3Settings.read(bucket, Map.of(variable, "set"));

    KurveException error =
        new S3Failures(bucket, settings, S3Failures.Verb.PUT, "a").of(answer(400, "ExpiredToken"));

    assertThat(error.code()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "https,HTTP_PROXY,other,true",
    "https,http_proxy,other,true",
    "https,HTTP_PROXY,s3.test,false",
    "http,HTTP_PROXY,other,false",
    "https,UNRELATED,other,false"
  })
  void aProxyThatIsSetOnlyForHttpIsPointedOut(
      String scheme, String variable, String exempt, boolean expected) {
    Bucket bucket = Bucket.parse(scheme + "://s3.test/files");
    S3Settings settings =
        S3Settings.read(bucket, Map.of(variable, "proxy.test:3128", "NO_PROXY", exempt));

    String remedy =
        new S3Failures(bucket, settings, S3Failures.Verb.GET, "a")
            .of(new SocketTimeoutException())
            .cure();

    assertThat(remedy.contains("set HTTPS_PROXY")).isEqualTo(expected);
  }
}
