/** Tests of the operator. */
@NullMarked
package io.kurve.operator;

import org.jspecify.annotations.NullMarked;
