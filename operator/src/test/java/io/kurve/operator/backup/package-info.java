/** Tests of schedules and restores that need no API server. */
@NullMarked
package io.kurve.operator.backup;

import org.jspecify.annotations.NullMarked;
