/**
 * Damage on disks: the scrub that finds and repairs damaged blocks (ADR 108), and the permit to
 * erase a store whose WAL is damaged (ADR 114).
 */
@NullMarked
package io.kurve.mds.scrub;

import org.jspecify.annotations.NullMarked;
