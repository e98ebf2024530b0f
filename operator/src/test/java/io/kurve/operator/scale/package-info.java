/** The programs that play Kubernetes' nodes and users in the scenario {@code scale} (ADR 228). */
@NullMarked
package io.kurve.operator.scale;

import org.jspecify.annotations.NullMarked;
