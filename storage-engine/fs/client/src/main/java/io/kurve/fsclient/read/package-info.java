/** The read path: which slices hold a range, and how they are fetched. */
@NullMarked
package io.kurve.fsclient.read;

import org.jspecify.annotations.NullMarked;
