/** The work on a file system that needs its slices: collection, compaction, sweep and check. */
@NullMarked
package io.kurve.metaserver.maintenance;

import org.jspecify.annotations.NullMarked;
