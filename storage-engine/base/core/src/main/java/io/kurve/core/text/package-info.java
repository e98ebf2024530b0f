/** Tables and shell words for the text that people read. */
@NullMarked
package io.kurve.core.text;

import org.jspecify.annotations.NullMarked;
