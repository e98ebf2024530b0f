/** What the programs of the scenario {@code scale} share. */
@NullMarked
package io.kurve.testkit.scale;

import org.jspecify.annotations.NullMarked;
