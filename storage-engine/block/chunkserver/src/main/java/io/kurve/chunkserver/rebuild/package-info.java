/** How fast a disk sends and receives new replicas while it serves clients (ADR 109). */
@NullMarked
package io.kurve.chunkserver.rebuild;

import org.jspecify.annotations.NullMarked;
