/** The file system programs that the driver runs, and the options that it gives them. */
@NullMarked
package io.kurve.csi.tool;

import org.jspecify.annotations.NullMarked;
