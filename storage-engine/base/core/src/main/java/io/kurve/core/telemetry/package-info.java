/** The port for traces, and the settings and limits that logs and traces share. */
@NullMarked
package io.kurve.core.telemetry;

import org.jspecify.annotations.NullMarked;
