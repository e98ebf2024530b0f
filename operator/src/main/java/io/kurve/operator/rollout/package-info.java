/** Restarts servers safely and upgrades the storage format. */
@NullMarked
package io.kurve.operator.rollout;

import org.jspecify.annotations.NullMarked;
