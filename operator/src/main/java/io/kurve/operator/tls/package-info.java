/** A cluster's CA and certificates, and the steps that switch TLS on and off. */
@NullMarked
package io.kurve.operator.tls;

import org.jspecify.annotations.NullMarked;
