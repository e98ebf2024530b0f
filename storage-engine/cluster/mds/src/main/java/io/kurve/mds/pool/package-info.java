/** Creating, changing, listing and removing pools. */
@NullMarked
package io.kurve.mds.pool;

import org.jspecify.annotations.NullMarked;
