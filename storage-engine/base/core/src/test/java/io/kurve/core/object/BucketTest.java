package io.kurve.core.object;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.net.URI;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class BucketTest {
  @Test
  void aUrlNamesEndpointBucketPrefixAndOptions() {
    assertThat(Bucket.parse("HTTPS://s3.example:9000/data/a/b/?style=host&region=eu-west-1"))
        .isEqualTo(
            new Bucket(
                URI.create("https://s3.example:9000"),
                "data",
                "a/b/",
                Optional.of("eu-west-1"),
                true));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "http://127.0.0.1:8333/b",
        "http://[::1]/b/p",
        "https://h/b/p/q?region=r&style=host"
      })
  void aUrlIsWrittenAsItWasRead(String url) {
    assertThat(Bucket.parse(url).url()).isEqualTo(url);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "s3://bucket",
        "h:9000/b",
        "http://h",
        "http://h/",
        "http://h:99999/b",
        "http://h/b/../c",
        "http://h/b//c",
        "http://h/b c",
        "http://h/b#x",
        "http://key:hunter2@h/b",
        "http://h/b?secret=hunter2"
      })
  void otherUrlsAreRefusedWithoutRepeatingASecret(String url) {
    assertThatThrownBy(() -> Bucket.parse(url))
        .isInstanceOfSatisfying(
            KurveException.class,
            refusal -> {
              assertThat(refusal.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
              assertThat(refusal.oneLine()).doesNotContain("hunter2");
            });
  }

  @ParameterizedTest
  @CsvSource({
    "s3://bucket/p, s3.REGION.amazonaws.com",
    "arn:aws:s3:::bucket, names no server",
    "https://bucket.s3.example/, move that part to the path",
    "http://my_minio:9000/b, invalid host name",
    "http://h/b//c, empty or relative folder",
    "http://h/b?Region=x, region=REGION"
  })
  void aUsualMistakeIsNamed(String url, String cause) {
    assertThatThrownBy(() -> Bucket.parse(url)).hasMessageContaining(cause);
  }
}
