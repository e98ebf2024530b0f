/** What controller and node share: the socket, the codes of errors, clusters, access modes. */
@NullMarked
package io.kurve.csi.call;

import org.jspecify.annotations.NullMarked;
