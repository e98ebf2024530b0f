/** Traces over OTLP; the only package that uses OpenTelemetry (ADR 125). */
@NullMarked
package io.kurve.telemetry.trace;

import org.jspecify.annotations.NullMarked;
