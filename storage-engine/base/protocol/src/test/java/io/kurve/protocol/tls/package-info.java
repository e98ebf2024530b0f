@NullMarked
package io.kurve.protocol.tls;

import org.jspecify.annotations.NullMarked;
