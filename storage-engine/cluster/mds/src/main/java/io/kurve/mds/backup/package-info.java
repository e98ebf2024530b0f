/**
 * All of a cluster's metadata as one copy: taken from a store at one revision, and written into an
 * empty one. No MDS has to run for it, and none may work on the store that is written.
 */
@NullMarked
package io.kurve.mds.backup;

import org.jspecify.annotations.NullMarked;
