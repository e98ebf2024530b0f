/** Tests of the package of the same name. */
@NullMarked
package io.kurve.telemetry.trace;

import org.jspecify.annotations.NullMarked;
