package io.kurve.backup;

/**
 * Points from a table to the object in one of its slots.
 *
 * @param owner the backup that uploaded the object
 * @param hash of the object as it is stored
 * @param ranges the number of ranges with data at or below the slot
 */
record Reference(BackupId owner, String hash, int ranges) {}
