/**
 * Which slot holds which block of a volume that has snapshots or an origin (ADRs 099 and 151). This
 * package is control state only: it is equal on all replicas at one log index, reads no block, and
 * describes the changes to slots that its caller then makes. Its owner guards it.
 */
@NullMarked
package io.kurve.chunkserver.layer;

import org.jspecify.annotations.NullMarked;
