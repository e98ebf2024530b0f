/** Tests of the disk agent. */
@NullMarked
package io.kurve.chunkserver.discovery;

import org.jspecify.annotations.NullMarked;
