/**
 * Passes against a real API server, without nodes: {@code e2e/run api} starts one and runs them.
 */
@NullMarked
package io.kurve.operator.cluster;

import org.jspecify.annotations.NullMarked;
