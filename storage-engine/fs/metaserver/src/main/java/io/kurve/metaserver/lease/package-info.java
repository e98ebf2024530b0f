/**
 * The metaserver's side of leases, which let mounts reuse names and attributes without asking again
 * (ADR 207).
 *
 * <ul>
 *   <li>A <em>lease</em> covers one inode: its attributes and, for a directory, all present and
 *       absent names. Many mounts may hold a lease on the same inode.
 *   <li>A <em>watch</em> is the call that a mount keeps open. Each watch renews all the mount's
 *       leases, and returns after a second or with notices.
 *   <li>A <em>term</em> is an unbroken series of renewals. When a term ends, all its leases end.
 *   <li>A <em>notice</em> recalls one lease, or brings a new access time. The mount <em>agrees</em>
 *       to a notice in a later watch, once it no longer uses what the notice names.
 * </ul>
 *
 * <p>Start with {@link LeaseTerms}. Numbers such as F35 name the rules in docs/internals/safety.md.
 */
@NullMarked
package io.kurve.metaserver.lease;

import org.jspecify.annotations.NullMarked;
