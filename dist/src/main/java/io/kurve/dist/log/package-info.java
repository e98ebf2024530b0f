/** The servers' logs on logback: levels, formats and flood control (ADR 124). */
@NullMarked
package io.kurve.dist.log;

import org.jspecify.annotations.NullMarked;
