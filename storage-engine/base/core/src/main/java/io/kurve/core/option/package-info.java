/**
 * The command lines of all servers. A server declares each option once, and parsing, validation and
 * {@code --help} follow from the declaration (ADR 005).
 */
@NullMarked
package io.kurve.core.option;

import org.jspecify.annotations.NullMarked;
