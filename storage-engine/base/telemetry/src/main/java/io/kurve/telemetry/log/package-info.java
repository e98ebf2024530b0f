/** The servers' logs on logback: levels, formats and flood control (ADR 124). */
@NullMarked
package io.kurve.telemetry.log;

import org.jspecify.annotations.NullMarked;
