/** The interfaces through which a caller supplies the cluster and the slices, and sees progress. */
@NullMarked
package io.kurve.backup.spi;

import org.jspecify.annotations.NullMarked;
