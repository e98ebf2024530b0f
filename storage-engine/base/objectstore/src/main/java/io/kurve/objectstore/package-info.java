/** Buckets of S3 servers. */
@NullMarked
package io.kurve.objectstore;

import org.jspecify.annotations.NullMarked;
