/** A mount's session with its metaserver, and the state of its inodes and open files. */
@NullMarked
package io.kurve.fsclient.session;

import org.jspecify.annotations.NullMarked;
