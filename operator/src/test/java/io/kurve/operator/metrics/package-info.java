/** Tests of the operator's metrics. */
@NullMarked
package io.kurve.operator.metrics;

import org.jspecify.annotations.NullMarked;
