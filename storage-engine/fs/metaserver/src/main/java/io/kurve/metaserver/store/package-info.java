/** The port to the sorted, durable map that holds a file system. */
@NullMarked
package io.kurve.metaserver.store;

import org.jspecify.annotations.NullMarked;
