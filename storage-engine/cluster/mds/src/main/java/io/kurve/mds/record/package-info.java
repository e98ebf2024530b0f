/**
 * How records are stored: keys, the envelope, and the two encodings of fields. Knows no feature.
 */
@NullMarked
package io.kurve.mds.record;

import org.jspecify.annotations.NullMarked;
