/** The ciphers that encrypt volumes, file systems and their keys. */
@NullMarked
package io.kurve.crypto;

import org.jspecify.annotations.NullMarked;
