/**
 * What is done when the metadata store turns out to be an older copy: its counters are raised above
 * all that was seen, and what it lacks is learned from the copysets. Nothing is ever deleted here.
 */
@NullMarked
package io.kurve.mds.recovery;

import org.jspecify.annotations.NullMarked;
