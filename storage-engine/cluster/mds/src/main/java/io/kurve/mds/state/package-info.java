/**
 * The image: the features' tables, changed only by replaying committed transactions. Knows no
 * feature.
 */
@NullMarked
package io.kurve.mds.state;

import org.jspecify.annotations.NullMarked;
