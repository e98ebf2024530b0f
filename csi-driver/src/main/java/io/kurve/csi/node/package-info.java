/** The node service: devices from the volume host, file systems on them, mounts for pods. */
@NullMarked
package io.kurve.csi.node;

import org.jspecify.annotations.NullMarked;
