package io.kurve.telemetry.trace;

import java.net.URI;
import java.time.Duration;

/**
 * @param endpoint of an OTLP/HTTP receiver, with or without the path {@code /v1/traces}
 * @param oneIn one in this many I/O requests is traced; with 0, none is sampled
 * @param slow an I/O request that takes this long is traced; with zero, none counts as slow
 */
public record TraceSettings(URI endpoint, int oneIn, Duration slow) {
  private static final String PATH = "/v1/traces";

  String url() {
    String base = endpoint.toString().replaceFirst("/+$", "");
    return base.endsWith(PATH) ? base : base + PATH;
  }
}
