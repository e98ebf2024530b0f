/**
 * The metaserver process: its command line, its heartbeat to the MDS, and the wiring of each file
 * system that the MDS assigns to it.
 */
@NullMarked
package io.kurve.metaserver.server;

import org.jspecify.annotations.NullMarked;
