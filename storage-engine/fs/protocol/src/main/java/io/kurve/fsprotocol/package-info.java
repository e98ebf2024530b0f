/** What mounts and metaservers share: the requests, the ports and the limits of a file system. */
@NullMarked
package io.kurve.fsprotocol;

import org.jspecify.annotations.NullMarked;
