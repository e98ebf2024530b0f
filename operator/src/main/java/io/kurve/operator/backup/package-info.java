/** Reconciles KurveSchedules and KurveRestores (ADR 104). */
@NullMarked
package io.kurve.operator.backup;

import org.jspecify.annotations.NullMarked;
