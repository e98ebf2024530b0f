/**
 * The mount's side of leases, which let a mount and its kernel reuse names and attributes without
 * asking the metaserver (ADR 207).
 *
 * <ul>
 *   <li>A <em>lease</em> covers one inode: its attributes and, for a directory, all present and
 *       absent names. Before another mount changes the inode, the metaserver recalls the lease.
 *   <li>A <em>watch</em> is the call that a mount keeps open at the metaserver. Each watch renews
 *       all the mount's leases, and returns after a second or with notices.
 *   <li>A <em>term</em> is an unbroken series of renewals. When a term ends, all its leases end.
 *   <li>A <em>notice</em> recalls one lease, or brings a new access time. The mount <em>agrees</em>
 *       to a notice in its next watch, which lets the other mount's change proceed.
 *   <li>A <em>lifetime</em> is the time for which a FUSE reply lets the kernel cache a name or
 *       attributes.
 * </ul>
 *
 * <p>Start with {@link MountLeases}. Numbers such as F37 name the rules in
 * docs/internals/safety.md.
 */
@NullMarked
package io.kurve.fsclient.lease;

import org.jspecify.annotations.NullMarked;
