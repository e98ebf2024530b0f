/**
 * The cores of MDS, chunkserver and client in one simulated world: workload, nemeses, model and
 * planted bugs. The world itself, its network, disk, log and store are testkit's. Nothing real may
 * enter: no clock, thread, socket or file.
 */
@NullMarked
package io.kurve.simulation;

import org.jspecify.annotations.NullMarked;
