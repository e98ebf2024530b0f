/**
 * Space for what is written after snapshots, the usage of volumes, and the return of empty
 * segments.
 */
@NullMarked
package io.kurve.mds.space;

import org.jspecify.annotations.NullMarked;
