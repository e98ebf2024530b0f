/** Tests of the disk agent. */
@NullMarked
package io.kurve.diskagent;

import org.jspecify.annotations.NullMarked;
