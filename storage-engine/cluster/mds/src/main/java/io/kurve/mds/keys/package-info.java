/** Creates and unwraps the data keys of encrypted volumes, under the rules for encryption. */
@NullMarked
package io.kurve.mds.keys;

import org.jspecify.annotations.NullMarked;
