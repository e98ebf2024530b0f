/** The connections and administrative steps that the command line and the playground share. */
@NullMarked
package io.kurve.admin;

import org.jspecify.annotations.NullMarked;
