/** Shared file systems: their records, their hidden volumes, and which metaserver serves each. */
@NullMarked
package io.kurve.mds.filesystem;

import org.jspecify.annotations.NullMarked;
