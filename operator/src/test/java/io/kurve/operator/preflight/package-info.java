/** Tests of the preflight check. */
@NullMarked
package io.kurve.operator.preflight;

import org.jspecify.annotations.NullMarked;
