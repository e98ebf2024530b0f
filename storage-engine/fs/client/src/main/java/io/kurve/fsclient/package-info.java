/** A mounted file system, without the kernel interface. */
@NullMarked
package io.kurve.fsclient;

import org.jspecify.annotations.NullMarked;
