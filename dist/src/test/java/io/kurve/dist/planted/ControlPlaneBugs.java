package io.kurve.dist.planted;

import java.util.List;

/** Bugs against the rules of the MDS: placement, leadership and maintenance. */
final class ControlPlaneBugs {
  static final List<RuleBug> ALL =
      List.of(
          new RuleBug(
              "PROMISED_SLOTS_COUNT_AS_FREE",
              "mds",
              "volume/DiskSpace",
              "Math.max(needed, use.used(disk.id()))",
              "use.used(disk.id())",
              "SafetyRulesTest",
              "rule09SpaceIsPromisedInTheAllocationAndNeverTwice",
              "what is to be refused"),
          new RuleBug(
              "REBUILT_INTO_A_USED_ZONE",
              "mds",
              "repair/MoveTargets",
              "need.staying()) <= need.zoneMates())",
              "need.staying()) <= Integer.MAX_VALUE)",
              "ZonesTest",
              "rule54WhileOneOfThreeZonesIsDownNothingIsRebuiltAndNoOtherServerMayStop",
              "replicas keep moving"),
          new RuleBug(
              "CHUNKS_PLACED_WHERE_THEY_COST_CAPACITY",
              "mds",
              "volume/PoolSpace",
              "<= surplus;",
              "<= Long.MAX_VALUE;",
              "FillingTest",
              "rule55ACopysetIsCreatedWhereNoneCanReachTheFreeSpace",
              "waited"),
          new RuleBug(
              "METADATA_COPY_COUNTS_AS_USED_SPACE",
              "chunkserver",
              "store/SlotAllocator",
              "owner.equals(StoredCopy.OWNER) ? 0 : 1",
              "owner.equals(StoredCopy.OWNER) ? 1 : 1",
              "store/MetadataCopyStoreTest",
              "rule56APowerCutAtAnyWriteLeavesOneCompleteCopyOnAFullDisk",
              "the slots that count as used"),
          new RuleBug(
              "INCOMPLETE_METADATA_IS_COPIED",
              "mds",
              "backup/DiskCopyWriter",
              "this.isComplete = isComplete;",
              "this.isComplete = () -> true;",
              "DiskCopyWriterTest",
              "rule57AnOlderExportReplacesTheCopiesOnlyOnceItsRecoveryIsAcceptedAndComplete",
              "the volumes in the copy"),
          new RuleBug(
              "RECOVERY_DOES_NOT_WAIT_FOR_DISKS",
              "mds",
              "recovery/DiskRecovery",
              "if (!awaited.isEmpty()) {",
              "if (awaited.size() < 0) {",
              "DiskRecoveryTest",
              "rule58AStaleDiskThatStartsFirstWaitsForTheOthers",
              "the recovery waits"),
          new RuleBug(
              "A_REFUSED_RECOVERY_STARTS_LATER",
              "operator",
              "cluster/RecoveryAnnotations",
              "reason != Reason.NotSelected",
              "reason == Reason.AsWanted",
              "cluster/RecoveryAnnotationsTest",
              "rule60AnOrderThatWasObeyedOrRefusedIsSpentUntilItIsRemoved",
              "the order is spent"),
          new RuleBug(
              "OLDER_METADATA_STORE_SERVES_ON",
              "mds",
              "topology/MetastoreBehind",
              "found = why;",
              "",
              "SafetyRulesTest",
              "rule23AMetadataStoreThatIsBehindInOneNumberServesNothing",
              "what is to be refused"),
          new RuleBug(
              "LOWER_MDS_TERM_OBEYED",
              "chunkserver",
              "copyset/ControlState",
              "command.term().compareTo(term) < 0",
              "false",
              "copyset/CopysetStateMachineTest",
              "rule24ALowerMdsTermIsRefused",
              "expected: StaleTerm"),
          new RuleBug(
              "LEADER_ANSWERS_PAST_ITS_LEASE",
              "mds",
              "leadership/Election",
              "leadership != null && loop.nanoTime() - validUntilNanos < 0",
              "leadership != null",
              "SafetyRulesTest",
              "rule25ALeaderPastItsLeaseAnswersNothingNotEvenReads",
              "what is to be refused"),
          new RuleBug(
              "JUMP_OF_THE_CLOCK_FORGOTTEN",
              "mds",
              "volume/RecycleBin",
              "before.held().or(() -> jump)",
              "jump",
              "RecycleBinTest",
              "rule26AWallClockThatJumpsDestroysNothingUntilSomebodySaysThatItIsRight",
              "CLOCK_JUMPED"),
          new RuleBug(
              "EMPTY_METADATA_STORE_SERVED",
              "mds",
              "leadership/WriteGate",
              "image.table(ClusterTable.class).cluster().isEmpty()",
              "false",
              "SafetyRulesTest",
              "rule28AnEmptyMetadataStoreIsNoNewCluster",
              "what is to be refused"),
          new RuleBug(
              "ONLINE_TAKEN_FOR_CAUGHT_UP",
              "mds",
              "repair/Majorities",
              "&& detector.hasCaughtUp(voter, copyset)",
              "&& detector.servesLately(voter, copyset.copyset().id())",
              "StopPermitsTest",
              "rule35OnlineIsNotEnough",
              "actual: Permitted"));

  private ControlPlaneBugs() {}
}
