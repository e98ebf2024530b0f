/** Finds, selects and formats disks, and runs a chunkserver on each. */
@NullMarked
package io.kurve.operator.disk;

import org.jspecify.annotations.NullMarked;
