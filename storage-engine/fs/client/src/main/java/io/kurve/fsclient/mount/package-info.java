/** Assembles a mount from the cache, the session and the read and write paths. */
@NullMarked
package io.kurve.fsclient.mount;

import org.jspecify.annotations.NullMarked;
