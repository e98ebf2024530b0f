package io.kurve.objectstore;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.object.Bucket;
import io.kurve.core.object.BucketFault;
import io.kurve.core.object.BucketFault.Kind;
import java.net.ConnectException;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** The cluster's status reads the kind of a failure back from its message. */
class S3FailuresTest {
  private static final String URL = "http://127.0.0.1:8333/files/kurve?region=eu-west-1";

  private static Optional<BucketFault> fault(String action, Exception failure) {
    return BucketFault.in(
        "collection fails: " + S3Failures.of(Bucket.parse(URL), action, failure, "").oneLine());
  }

  private static Exception answer(int status, String code) {
    return S3Exception.builder()
        .statusCode(status)
        .awsErrorDetails(AwsErrorDetails.builder().errorCode(code).build())
        .build();
  }

  @Test
  void aServerThatIsDownOrFailsIsUnavailable() {
    BucketFault unavailable = new BucketFault(Kind.UNAVAILABLE, URL);
    assertThat(fault("GET a/owner", new ConnectException("refused"))).contains(unavailable);
    assertThat(fault("LIST ", answer(503, "SlowDown"))).contains(unavailable);
  }

  @Test
  void wrongKeysAreDenied() {
    assertThat(fault("PUT a/b", answer(403, "SignatureDoesNotMatch")))
        .contains(new BucketFault(Kind.DENIED, URL));
  }

  @Test
  void aMissingBucketIsNeither() {
    assertThat(fault("LIST a/", answer(404, "NoSuchBucket"))).isEmpty();
  }
}
