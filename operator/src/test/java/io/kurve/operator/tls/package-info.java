/** Tests of TLS that need no API server. */
@NullMarked
package io.kurve.operator.tls;

import org.jspecify.annotations.NullMarked;
