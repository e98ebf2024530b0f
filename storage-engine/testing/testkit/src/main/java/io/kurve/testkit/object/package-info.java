/** A bucket for tests. */
@NullMarked
package io.kurve.testkit.object;

import org.jspecify.annotations.NullMarked;
