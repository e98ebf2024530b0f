/**
 * Takes and drops snapshots, and creates and flattens clones (ADR 100). The records are in the
 * package {@code volume}, because grants and purges depend on them.
 */
@NullMarked
package io.kurve.mds.snapshot;

import org.jspecify.annotations.NullMarked;
