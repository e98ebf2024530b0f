/** Tests of the package of the same name. */
@NullMarked
package io.kurve.telemetry.log;

import org.jspecify.annotations.NullMarked;
