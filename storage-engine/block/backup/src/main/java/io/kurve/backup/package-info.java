/**
 * Backups of snapshots, and copies of the metadata, in a bucket; see
 * docs/internals/backup-format.md. Calls block. The clock, the threads, the randomness, the bucket
 * and the cluster come through ports.
 */
@NullMarked
package io.kurve.backup;

import org.jspecify.annotations.NullMarked;
