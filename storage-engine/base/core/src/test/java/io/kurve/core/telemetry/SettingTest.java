package io.kurve.core.telemetry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.KurveException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class SettingTest {
  @ParameterizedTest
  @EnumSource
  void theDefaultIsCanonical(Setting setting) {
    assertThat(setting.check(setting.defaultValue())).isEqualTo(setting.defaultValue());
  }

  @ParameterizedTest
  @CsvSource({
    "LOG_LEVEL, DEBUG, debug",
    "LOG_FORMAT, Json, json",
    "TRACE_ENDPOINT, OFF, off",
    "TRACE_ENDPOINT, https://[::1]:4318/otlp, https://[::1]:4318/otlp",
    "TRACE_ONE_IN, 007, 7"
  })
  void aValueIsMadeCanonical(Setting setting, String given, String canonical) {
    assertThat(setting.check(given)).isEqualTo(canonical);
  }

  @ParameterizedTest
  @CsvSource({
    "LOG_LEVEL, loud, not a log level",
    "LOG_FORMAT, '', not a log format",
    "TRACE_ENDPOINT, localhost:4318, not an HTTP URL",
    "TRACE_ENDPOINT, http://localhost:99999, not an HTTP URL",
    "TRACE_ENDPOINT, http://a b, not an HTTP URL",
    "TRACE_ENDPOINT, http://user:secret@localhost, not an HTTP URL",
    "TRACE_ONE_IN, -1, not a whole number",
    "TRACE_SLOW_MS, 9999999999, not a whole number"
  })
  void aWrongValueIsRefused(Setting setting, String given, String why) {
    assertThatThrownBy(() -> setting.check(given))
        .isInstanceOf(KurveException.class)
        .hasMessageContaining(why)
        .hasMessageNotContaining("secret");
  }
}
