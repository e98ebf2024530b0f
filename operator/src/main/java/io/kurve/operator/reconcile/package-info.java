/** What the steps of a reconciliation share: the cluster, its Secret and its status. */
@NullMarked
package io.kurve.operator.reconcile;

import org.jspecify.annotations.NullMarked;
