/** The slices of a file system without a bucket, on its data volume. */
@NullMarked
package io.kurve.metaserver.slices;

import org.jspecify.annotations.NullMarked;
