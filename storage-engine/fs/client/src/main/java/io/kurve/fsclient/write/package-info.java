/** The write path: from pending slices through uploads to commits. */
@NullMarked
package io.kurve.fsclient.write;

import org.jspecify.annotations.NullMarked;
