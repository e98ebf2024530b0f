/** The keys and records of a file system, and typed access to them within one transaction. */
@NullMarked
package io.kurve.metaserver.records;

import org.jspecify.annotations.NullMarked;
