/** Moves pods with Kurve volumes off nodes that have lost power or network (ADR 079). */
@NullMarked
package io.kurve.operator.failover;

import org.jspecify.annotations.NullMarked;
