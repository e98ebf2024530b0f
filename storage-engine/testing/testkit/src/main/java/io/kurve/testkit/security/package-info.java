/** Fakes of the ports for keys. */
@NullMarked
package io.kurve.testkit.security;

import org.jspecify.annotations.NullMarked;
