/** Volume I/O whose stages end on the file system's event loop. */
@NullMarked
package io.kurve.metaserver.volume;

import org.jspecify.annotations.NullMarked;
