/**
 * What is shipped: one program that maps {@code kurve mds|chunkserver|volume-host|keeper} to each
 * room's own main, and everything else to the command line. Imports of the rooms their mains, and
 * for the training run what it takes to use a cluster as its users do.
 */
@NullMarked
package io.kurve.dist;

import org.jspecify.annotations.NullMarked;
