@NullMarked
package io.kurve.mds.recovery;

import org.jspecify.annotations.NullMarked;
