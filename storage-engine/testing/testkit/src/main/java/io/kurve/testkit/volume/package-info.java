/** Volumes for the tests of all modules. */
@NullMarked
package io.kurve.testkit.volume;

import org.jspecify.annotations.NullMarked;
