/** Makes the certificate authorities and certificates of a cluster. */
@NullMarked
package io.kurve.pki;

import org.jspecify.annotations.NullMarked;
