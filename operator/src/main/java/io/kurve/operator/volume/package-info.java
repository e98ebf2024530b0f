/** Keeps volumes, claims and KurveVolume objects in agreement. */
@NullMarked
package io.kurve.operator.volume;

import org.jspecify.annotations.NullMarked;
