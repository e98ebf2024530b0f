/** What a mount keeps on the node: cached blocks, the write log and their memory limits. */
@NullMarked
package io.kurve.fsclient.cache;

import org.jspecify.annotations.NullMarked;
