/**
 * The shared file systems that a volume host has mounted: mounting, unmounting, and their way from
 * one process to the next. {@link io.kurve.blockdev.mount.MountHost} is the entry.
 */
@NullMarked
package io.kurve.blockdev.mount;

import org.jspecify.annotations.NullMarked;
