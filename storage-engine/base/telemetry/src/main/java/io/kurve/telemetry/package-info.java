/** Applies the log and trace settings to a running server. */
@NullMarked
package io.kurve.telemetry;

import org.jspecify.annotations.NullMarked;
