/** The volume host's process: its arguments, its wiring and its connection to the keeper. */
@NullMarked
package io.kurve.blockdev.host;

import org.jspecify.annotations.NullMarked;
