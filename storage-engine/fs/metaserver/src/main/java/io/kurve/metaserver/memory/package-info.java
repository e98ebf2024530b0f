/** Limits on the heap that all file systems of a metaserver use together. */
@NullMarked
package io.kurve.metaserver.memory;

import org.jspecify.annotations.NullMarked;
