/** What a mount and its kernel may use again without asking the metaserver. */
@NullMarked
package io.kurve.fsclient.lease;

import org.jspecify.annotations.NullMarked;
