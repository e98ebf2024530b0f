@NullMarked
package io.kurve.protocol.frame;

import org.jspecify.annotations.NullMarked;
