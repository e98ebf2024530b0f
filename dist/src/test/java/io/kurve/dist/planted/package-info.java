/** Tests of the tests: a line of the product is made wrong, and a test has to notice it. */
@NullMarked
package io.kurve.dist.planted;

import org.jspecify.annotations.NullMarked;
