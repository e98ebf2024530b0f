/** Tests of failover that need no API server. */
@NullMarked
package io.kurve.operator.failover;

import org.jspecify.annotations.NullMarked;
