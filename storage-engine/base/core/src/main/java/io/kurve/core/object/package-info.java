/** The port to a bucket of objects. */
@NullMarked
package io.kurve.core.object;

import org.jspecify.annotations.NullMarked;
