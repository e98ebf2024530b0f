/** Checks the nodes before a cluster exists, and proposes a KurveCluster. */
@NullMarked
package io.kurve.operator.preflight;

import org.jspecify.annotations.NullMarked;
