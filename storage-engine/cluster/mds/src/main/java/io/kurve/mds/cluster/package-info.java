/**
 * The records that every feature depends on: the cluster's identity, the state of its metadata
 * store, and the counters that ids are taken from.
 */
@NullMarked
package io.kurve.mds.cluster;

import org.jspecify.annotations.NullMarked;
