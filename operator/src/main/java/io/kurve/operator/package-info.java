/**
 * The operator: makes clusters of {@code KurveCluster}s and keeps them. The only room that talks to
 * Kubernetes. Storage does not need it: while it is away only changes wait.
 */
@NullMarked
package io.kurve.operator;

import org.jspecify.annotations.NullMarked;
