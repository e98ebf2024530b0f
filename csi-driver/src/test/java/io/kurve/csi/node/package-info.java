/** Tests of the node's plug-in. */
@NullMarked
package io.kurve.csi.node;

import org.jspecify.annotations.NullMarked;
