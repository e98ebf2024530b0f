package io.kurve.operator.backup;

/**
 * What the restore of one claim is to do. A child gets its task from its parent's stored status.
 */
sealed interface RestoreTask {
  /** Find the backup, and then copy it. */
  record Search() implements RestoreTask {}

  /** Create the claim, and wait for the other claims of its group. */
  record CreateClaim(FoundBackup backup) implements RestoreTask {}

  record Copy(FoundBackup backup) implements RestoreTask {}

  /** Apply the backup to the standby volume. */
  record Follow(FoundBackup backup, boolean isFirstCopy) implements RestoreTask {}

  /** Keep the claim's name taken until the group is promoted. */
  record AwaitPromotion(FoundBackup backup) implements RestoreTask {}

  /** Bind the claim to the promoted volume. */
  record Bind(FoundBackup backup) implements RestoreTask {}

  /** Keep the data and the Pending claim. */
  record Hold(String cause) implements RestoreTask {}
}
