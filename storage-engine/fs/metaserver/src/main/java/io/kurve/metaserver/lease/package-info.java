/** Grants leases on inodes, and recalls them before another mount changes the inode. */
@NullMarked
package io.kurve.metaserver.lease;

import org.jspecify.annotations.NullMarked;
