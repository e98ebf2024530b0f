/**
 * Backups of snapshots, and copies of the metadata, in a bucket; see
 * docs/internals/backup-format.md. Calls block. The clock, the threads, the randomness, the bucket
 * and the cluster come through ports.
 *
 * <p>Each feature begins at a public class:
 *
 * <ul>
 *   <li>volumes: {@link BackupCreator}, {@link BackupRestorer}, {@link BackupVolume} and {@link
 *       Backups};
 *   <li>shared file systems: {@link FileSystemBackups}, {@link RecoveryPoints} and {@link
 *       Importer};
 *   <li>standby volumes: {@link StandbyRestorer} and {@link StandbyPromotion};
 *   <li>the search for the backups of claims: {@link ClaimFinder};
 *   <li>the cluster's metadata: {@link MetadataCopies}.
 * </ul>
 *
 * <p>The features share one package so that the catalog, the leases, the stored formats and the
 * writes of {@link Repository} stay package-private. No other module can then bypass their rules.
 */
@NullMarked
package io.kurve.backup;

import org.jspecify.annotations.NullMarked;
