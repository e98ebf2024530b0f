/** The sorted map on a volume: a journal, and a copy-on-write B+tree that checkpoints update. */
@NullMarked
package io.kurve.metaserver.tree;

import org.jspecify.annotations.NullMarked;
