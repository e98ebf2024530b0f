/** Keeps pools and their KurvePool objects in agreement. */
@NullMarked
package io.kurve.operator.pool;

import org.jspecify.annotations.NullMarked;
