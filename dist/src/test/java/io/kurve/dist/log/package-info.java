/** Tests of the package of the same name. */
@NullMarked
package io.kurve.dist.log;

import org.jspecify.annotations.NullMarked;
