/** The connection between mounts and metaservers. */
@NullMarked
package io.kurve.fsprotocol.net;

import org.jspecify.annotations.NullMarked;
