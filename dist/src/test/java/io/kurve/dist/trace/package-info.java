/** Tests of the package of the same name. */
@NullMarked
package io.kurve.dist.trace;

import org.jspecify.annotations.NullMarked;
