package io.kurve.core.failure;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ExceptionNamesTest {
  @ParameterizedTest
  @CsvSource({
    "PUT a failed: java.net.UnknownHostException: s3, PUT a failed: unknown host: s3",
    "java.io.UncheckedIOException: java.io.IOException: Broken pipe, Broken pipe",
    "javax.net.ssl.SSLHandshakeException: expired, ssl handshake: expired",
    "io.netty.channel.Channel$ConnectTimeoutException, connect timeout",
    "(java.lang.OutOfMemoryError), (out of memory)",
    "java.lang.Exception, an unexplained error",
    "s3.eu.example answered 500 InternalError, s3.eu.example answered 500 InternalError"
  })
  void classNamesBecomeWords(String text, String plain) {
    assertThat(ExceptionNames.toWords(text)).isEqualTo(plain);
  }
}
