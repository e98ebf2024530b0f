/**
 * The read-only web page of {@code kurve dashboard} (ADR 122). The page's own files are this
 * package's resources.
 */
@NullMarked
package io.kurve.cli.dashboard;

import org.jspecify.annotations.NullMarked;
