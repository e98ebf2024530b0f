/**
 * The volume host. {@code fuse} answers the kernel's requests, {@code block} attaches volumes as
 * devices, {@code mount} mounts shared file systems, {@code keeper} holds their descriptors across
 * restarts, and {@code host} wires up the process.
 *
 * <p>The client enters through {@link io.kurve.client.BlockVolume} only. No library but the JDK's
 * own foreign function interface touches the kernel here.
 */
@NullMarked
package io.kurve.blockdev;

import org.jspecify.annotations.NullMarked;
