/**
 * What is done for a cluster, pass by pass. A pass reads all anew, and records each decision before
 * it acts on it: so it can die at any step.
 */
@NullMarked
package io.kurve.operator.cluster;

import org.jspecify.annotations.NullMarked;
