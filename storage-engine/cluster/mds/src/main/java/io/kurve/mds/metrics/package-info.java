/** The cluster's figures as Prometheus metrics (docs/reference/metrics.md, ADR 120). */
@NullMarked
package io.kurve.mds.metrics;

import org.jspecify.annotations.NullMarked;
