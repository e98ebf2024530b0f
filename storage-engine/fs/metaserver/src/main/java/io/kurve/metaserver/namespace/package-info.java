/** The operations of a file system: names, attributes, extents, locks, sessions and quota. */
@NullMarked
package io.kurve.metaserver.namespace;

import org.jspecify.annotations.NullMarked;
