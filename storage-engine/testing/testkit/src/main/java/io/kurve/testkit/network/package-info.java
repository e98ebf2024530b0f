/** Faults of real connections on loopback. */
@NullMarked
package io.kurve.testkit.network;

import org.jspecify.annotations.NullMarked;
