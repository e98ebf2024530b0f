/** Metrics that only Kubernetes can provide: the claims of volumes, and the age of backups. */
@NullMarked
package io.kurve.operator.metrics;

import org.jspecify.annotations.NullMarked;
