/** The operator's client of a cluster's servers. */
@NullMarked
package io.kurve.operator.engine;

import org.jspecify.annotations.NullMarked;
