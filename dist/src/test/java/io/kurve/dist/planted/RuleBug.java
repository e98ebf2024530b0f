package io.kurve.dist.planted;

/**
 * Mistakes that break a safety rule, in the order of the rules, each with the test that is to
 * notice it. Such a test runs in the process of all long tests: it leaves no thread behind and
 * mounts nothing.
 */
enum RuleBug {
  CONTROL_STATE_NEWER_THAN_ITS_INDEX(
      "chunkserver",
      "copyset/CopysetStateMachine",
      "persist(image, captured)",
      "persist(images.of(copyset, image.at(), members, slots.inUse(), ControlImages.NO_LAST_CHANGES, control), captured)",
      "copyset/CopysetReplayTest",
      "rule01ReplayGivesEachEntryTheVerdictThatItGotTheFirstTime",
      "expected: Fenced"),

  FAILED_SYNC_ONLY_LOGGED(
      "chunkserver",
      "store/ChunkStore",
      "throw halt(\"the sync before a checkpoint of \"",
      "log.warn(\"the sync before a checkpoint of \"",
      "store/ChunkStoreFaultTest",
      "rule02AFailedSyncHaltsAndIsNotTriedAgain",
      "Expecting code to raise a throwable"),

  WAL_GOES_ON_AFTER_A_FAILED_WRITE(
      "consensus",
      "wal/GroupCommit",
      "state = State.FAILED;",
      "state = State.IDLE;",
      "wal/WalSafetyTest",
      "rule02NoAnswerAfterAFailedWrite",
      "Expecting code to raise a throwable"),

  VOTE_NOT_IN_THE_HEAD_OF_A_SEGMENT(
      "consensus",
      "wal/GroupState",
      "ReplicaIds.ofVote(hardState.votedFor())",
      "ReplicaIds.ofVote(java.util.Optional.empty())",
      "wal/WalSafetyTest",
      "rule03VotesOutliveTenLapsOfTheRing",
      "votedFor=Optional.empty"),

  DAMAGE_TAKEN_FOR_A_TORN_TAIL(
      "consensus",
      "wal/WalRecovery",
      "refuseLater(segment, position, last, badOffset);",
      "",
      "wal/WalSafetyTest",
      "rule04ABitFlippedInTheSyncedPartIsDamage",
      "actual: Opened"),

  CHAIN_OF_FRAMES_NOT_CHECKED(
      "consensus",
      "wal/WalRecovery",
      "|| frame.chain().previousChecksum() != last.checksum()",
      "",
      "wal/WalSafetyTest",
      "rule04AFrameThatFollowedAnotherOneDoesNotContinueTheLog",
      "actual: Opened"),

  BLOCKS_JUDGED_DURING_REPLAY(
      "chunkserver",
      "service/CopysetReplica",
      "applied >= Math.min(replayedAt, indexes.durable().index())",
      "applied >= 0",
      "service/BlockRepairTest",
      "rule05WhileAPeerReplaysItSaysNothingOfItsBlocks",
      "but was: \"DATA_LOST\""),

  SLOT_REUSED_BEFORE_ITS_RELEASE_IS_DURABLE(
      "chunkserver",
      "store/ChunkStore",
      "unheld(allocator.pending())",
      "allocator.pending()",
      "store/ChunkStoreTest",
      "rule06AFreedSlotComesBackOnlyAfterACheckpointWithoutIt",
      "expected: 1 but was: 0"),

  ONLY_THE_COUNT_OF_CHUNKS_CHECKED(
      "chunkserver",
      "copyset/ControlImages",
      "!found.equals(decoded.chunks())",
      "found.count() != decoded.chunks().count()",
      "copyset/CopysetStateMachineTest",
      "rule07ACheckpointWhoseChunkListIsNotTheSealedOneIsRefused",
      "Expecting code to raise a throwable"),

  WAL_THROUGH_THE_PAGE_CACHE(
      "core",
      "disk/FileDisk",
      "NativeFile.PAST_THE_CACHE | NativeFile.DATA_SYNCED",
      "NativeFile.DATA_SYNCED",
      "disk/FileDiskTest",
      "rule08TheDirectDescriptorIsPastTheCacheAndSynced",
      "Expected size: 1 but was: 0"),

  PROMISED_SLOTS_COUNT_AS_FREE(
      "mds",
      "volume/DiskSpace",
      "Math.max(needed, use.used(disk.id()))",
      "use.used(disk.id())",
      "SafetyRulesTest",
      "rule09SpaceIsPromisedInTheAllocationAndNeverTwice",
      "what is to be refused"),

  REBUILT_INTO_A_USED_ZONE(
      "mds",
      "repair/MoveTargets",
      "need.staying()) <= need.zoneMates())",
      "need.staying()) <= Integer.MAX_VALUE)",
      "ZonesTest",
      "rule54WhileOneOfThreeZonesIsDownNothingIsRebuiltAndNoOtherServerMayStop",
      "replicas keep moving"),

  CHUNKS_PLACED_WHERE_THEY_COST_CAPACITY(
      "mds",
      "volume/PoolSpace",
      "<= surplus;",
      "<= Long.MAX_VALUE;",
      "FillingTest",
      "rule55ACopysetIsCreatedWhereNoneCanReachTheFreeSpace",
      "waited"),

  SHORTER_LOG_CONFIRMED(
      "mds",
      "topology/Registry",
      "-1L) < reported.getValue()",
      "-1L) < 0",
      "SafetyRulesTest",
      "rule11AStoreThatLostDurableEntriesIsRefusedAlsoByANewLeader",
      "to contain a value but it was empty"),

  INSTALL_NOT_MARKED_ON_THE_DISK(
      "chunkserver",
      "copyset/DurableControl",
      "true,\n              slots,",
      "before.installing(),\n              slots,",
      "copyset/InstallTest",
      "rule12WhileItRunsNothingIsReadAppliedOrServed",
      "to be true but was false"),

  CHANGED_CHUNK_SKIPPED(
      "chunkserver",
      "copyset/SlotEditor",
      "chunks.changed(next.slot().chunk(), logIndex)",
      "chunks.changed(edit.address().chunk(), logIndex)",
      "copyset/ChangedChunksTest",
      "rule12AFoldChangesTheBaseAndAWriteAfterASnapshotOnlyTheExtents",
      "to contain exactly"),

  LATE_DUPLICATE_APPLIED(
      "chunkserver",
      "copyset/ControlState",
      "Optional.of(new CommandReply.AlreadyAnswered())",
      "Optional.empty()",
      "copyset/CopysetStateMachineTest",
      "rule13ALateDuplicateBelowTheMarkIsRefused",
      "but was: Done"),

  VOTE_RIGHT_AFTER_A_START(
      "consensus",
      "jraft/VoteGate",
      "this.heardAt = clock.monotonicNanos();",
      "",
      "jraft/LeaseAndVoteTest",
      "rule14NoVoteForAnElectionTimeoutAfterTheStartAndAfterALeadersMessage",
      "to be false but was true"),

  OLD_MAJORITY_IGNORED_IN_A_JOINT_CHANGE(
      "consensus",
      "jraft/LeaderLease",
      "&& (counted.oldVoters.isEmpty() || majority(counted.oldVoters, fresh, now))",
      "",
      "jraft/LeaseAndVoteTest",
      "rule15AJointChangeNeedsBothMajorities",
      "to be false but was true"),

  REPAIR_WITH_ANY_VERSION(
      "chunkserver",
      "copyset/ChunkBlocks",
      "|| checksum[0] != actual",
      "",
      "copyset/CopysetStateMachineTest",
      "rule16ARepairMustMatchTheOwnTable",
      "to be false but was true"),

  FIRST_BLOCK_OF_A_PAYLOAD_NOT_CHECKED(
      "chunkserver",
      "copyset/CopysetStateMachine",
      "damaged >= 0",
      "damaged > 0",
      "copyset/CopysetStateMachineTest",
      "rule17ADamagedPayloadIsNeverStoredAndMayBeSentAgain",
      "a foreign checksum reached the store"),

  LATER_START_TAKEN_FOR_THE_OWN(
      "chunkserver",
      "store/Superblocks",
      "!found.isSameStart(current)",
      "!found.identity().equals(current.identity())",
      "store/ChunkStoreFaultTest",
      "rule18AStoreThatAnotherProcessTookOverHalts",
      "Expecting code to raise a throwable"),

  READ_UNDER_ANYBODYS_GRANT(
      "chunkserver",
      "copyset/ControlState",
      "return window(volume, attachment) != null;",
      "return volumes.containsKey(volume);",
      "copyset/CopysetStateMachineTest",
      "rule19NobodyIsServedWithoutAGrant",
      "to contain a value but it was empty"),

  GRANT_IS_A_MINIMUM(
      "chunkserver",
      "copyset/VolumeControl",
      "retainAll(grant.admitted())",
      "removeIf(id -> grant.admitted().stream().allMatch(kept -> id.compareTo(kept) < 0))",
      "copyset/CopysetStateMachineTest",
      "rule20FencingOneOfThreeLeavesTheOthersAlone",
      "actual: Done"),

  WRITE_WITHOUT_COMPARING(
      "chunkserver",
      "service/PendingChange",
      "&& asked.expected().get() == checksum",
      "",
      "service/CompareAndWriteTest",
      "rule21ItWritesOnlyOverTheExpectedBlock",
      "expected: Mismatch"),

  FENCE_AT_A_RENEWAL_IGNORED(
      "client",
      "volume/Lease",
      "session.fence(\"the MDS fenced the attachment\");",
      "",
      "volume/FenceTest",
      "rule22ALeaseRenewalThatFindsTheFenceAbortsWithinAThirdOfTheLease",
      "to be completed exceptionally"),

  OLDER_METADATA_STORE_SERVES_ON(
      "mds",
      "topology/MetastoreBehind",
      "found = why;",
      "",
      "SafetyRulesTest",
      "rule23AMetadataStoreThatIsBehindInOneNumberServesNothing",
      "what is to be refused"),

  LOWER_MDS_TERM_OBEYED(
      "chunkserver",
      "copyset/ControlState",
      "command.term().compareTo(term) < 0",
      "false",
      "copyset/CopysetStateMachineTest",
      "rule24ALowerMdsTermIsRefused",
      "expected: StaleTerm"),

  LEADER_ANSWERS_PAST_ITS_LEASE(
      "mds",
      "leadership/Election",
      "leadership != null && loop.nanoTime() - validUntilNanos < 0",
      "leadership != null",
      "SafetyRulesTest",
      "rule25ALeaderPastItsLeaseAnswersNothingNotEvenReads",
      "what is to be refused"),

  JUMP_OF_THE_CLOCK_FORGOTTEN(
      "mds",
      "volume/RecycleBin",
      "before.held().or(() -> jump)",
      "jump",
      "RecycleBinTest",
      "rule26AWallClockThatJumpsDestroysNothingUntilSomebodySaysThatItIsRight",
      "CLOCK_JUMPED"),

  DISCARD_TAKEN_FOR_A_HINT(
      "chunkserver",
      "copyset/BlockEdit",
      "case Command.Discard _ -> layers",
      "case Command.Discard _ -> count < Geometry.BLOCKS_PER_CHUNK ? List.of() : layers",
      "copyset/CopysetStateMachineTest",
      "rule27ZeroesAndDiscardsReadAsZerosAndADiscardOfAllGivesTheSlotBack",
      "zeroed and discarded"),

  EMPTY_METADATA_STORE_SERVED(
      "mds",
      "leadership/WriteGate",
      "image.table(ClusterTable.class).cluster().isEmpty()",
      "false",
      "SafetyRulesTest",
      "rule28AnEmptyMetadataStoreIsNoNewCluster",
      "what is to be refused"),

  DESCRIPTORS_GIVEN_BEFORE_THE_KILLED_HOST_HAS_ENDED(
      "blockdev",
      "keeper/KeeperCore",
      "List.of(new Action.Kill(pid))",
      "List.of(new Action.Kill(pid), give().getFirst())",
      "keeper/KeeperCoreTest",
      "rule29ASuccessorGetsNothingBeforeTheHostBeforeHasEnded",
      "not expected: [Give"),

  KEEPER_LEAVES_WHILE_ITS_HOST_IS_AWAY(
      "blockdev",
      "keeper/KeeperCore",
      "isSupervised() && stopping && activeStays",
      "isSupervised() && stopping",
      "keeper/SupervisedKeeperTest",
      "rule31ItDoesNotStopBeforeTheHostThatIsAwayIsBack",
      "not expected: [End"),

  WHOLE_FILE_SYSTEM_IS_BEGUN_AGAIN(
      "mds",
      "volume/Publications",
      "!whole && !record.fileSystemBegun()",
      "false",
      "ProvisioningTest",
      "rule32AFileSystemThatIsWholeIsNeverBegunAgain",
      "what is to be refused"),

  HOST_OPENS_AFTER_ITS_UNPUBLISH(
      "mds",
      "volume/AttachmentTakeover",
      "provision.epoch() > 0",
      "false",
      "ProvisioningTest",
      "rule33OnlyWhomItIsPublishedToOpensItHoweverLongAfter",
      "what is to be refused"),

  EPOCH_IS_NOT_COMPARED(
      "mds",
      "volume/Publications",
      "record.epoch() != epoch",
      "false",
      "ProvisioningTest",
      "rule34APublishThatAnUnpublishHasOvertakenIsRefused",
      "what is to be refused"),

  FLUSH_IGNORES_A_FENCE(
      "blockdev",
      "fuse/DataRequests",
      "pending.fail(Errno.EIO);\n      return;",
      "pending.succeed(); return;",
      "block/FencingTest",
      "rule30FlushAfterAFenceIsEio",
      "Expecting code to raise a throwable"),

  FLUSH_WAITS_FOR_WRITES(
      "blockdev",
      "fuse/DataRequests",
      "pending.succeed(); // rule D1",
      "pending.follow(volume.flush());",
      "block/FencingTest",
      "d1AFlushAndLaterWritesPassAStalledWrite",
      "the flush"),

  RATE_LIMIT_IGNORED(
      "client",
      "volume/Admission",
      "&& passesThrottle(next)",
      "",
      "volume/ThrottleTest",
      "d2ADelayedWriteHasNoNumberAndAFenceEndsIt",
      "the delayed write"),

  ONLINE_TAKEN_FOR_CAUGHT_UP(
      "mds",
      "repair/Majorities",
      "&& detector.hasCaughtUp(voter, copyset)",
      "&& detector.servesLately(voter, copyset.copyset().id())",
      "StopPermitsTest",
      "rule35OnlineIsNotEnough",
      "actual: Permitted"),

  EXTENT_VERSION_LOST_AT_A_RESTART(
      "chunkserver",
      "layer/LayerCodec",
      "int version = in.getInt();",
      "int version = 0 * in.getInt();",
      "copyset/SnapshotModelTest",
      "rule36ReplayAfterAPowerLossRestoresEveryLayerWithoutReadingABlock",
      "[seed 1000]"),

  WRITE_IN_PLACE_UNDER_A_SNAPSHOT(
      "chunkserver",
      "layer/VolumeLayers",
      "snapshots.last() >= birth",
      "snapshots.last() > birth",
      "copyset/SnapshotModelTest",
      "rule37WhatASnapshotShowsNeverChanges",
      ", chunk"),

  EXTENT_TRUSTED_BEYOND_ITS_MASK(
      "chunkserver",
      "layer/LayerCodec",
      "long mask = in.getLong();",
      "long mask = in.getLong() | Pieces.ALL;",
      "copyset/SnapshotLayersTest",
      "rule38AClearBitHidesWhatTheDiskHolds",
      "[20, 30, 0]"),

  EXTENT_SLOT_FREED_BEFORE_A_CHECKPOINT(
      "chunkserver",
      "copyset/SlotEditor",
      "boolean taken = uncaptured.remove(slot);",
      "boolean taken = true;",
      "copyset/SnapshotLayersTest",
      "rule39AnotherVolumeGetsAFoldedExtentsSlotOnlyAfterACheckpoint",
      "is reused while a checkpoint names it"),

  EXPIRED_HOLD_IGNORED(
      "mds",
      "snapshot/Cuts",
      "release -> !release.value()",
      "release -> false",
      "SnapshotsTest",
      "rule40ASnapshotIsAPrefixOfDependentWritesEvenIfAHoldExpires",
      "[\"0\"] to contain exactly"),

  SEGMENT_MAPPED_DURING_A_CUT(
      "mds",
      "volume/Attachments",
      " || snapshotTable.isBeingCut(volumeId)",
      "",
      "SnapshotsTest",
      "rule41NoSegmentIsMappedDuringACut",
      "expected: 1L but was: 2L"),

  HOLD_NEVER_EXPIRES(
      "chunkserver",
      "service/HoldExpiry",
      "term.isPresent() && isOverdue(end)",
      "term.isEmpty() && isOverdue(end)",
      "service/LeaderSnapshotsTest",
      "rule42AHoldEndsWithoutTheMdsAlsoUnderTheNextLeader",
      "but was: \"OVERLOAD\""),

  LATE_CUT_HOLDS_AGAIN(
      "chunkserver",
      "layer/Layers",
      "epochBefore <= snapshot && ",
      "",
      "copyset/SnapshotLayersTest",
      "rule43ALateCutOrGrantBringsNoSnapshotBackAndAnOldLineageRemovesNone",
      "expected: Declined"),

  OUTDATED_FOLD_APPLIED(
      "chunkserver",
      "layer/ChunkLayers",
      "found.version() == target.version()",
      "true",
      "copyset/SnapshotLayersTest",
      "rule44AFoldThatAWriteHasOvertakenChangesNothing",
      "[20]"),

  DAMAGED_EXTENT_RETURNED(
      "chunkserver",
      "copyset/VolumeBlocks",
      "for (int n = bad.nextSetBit(0);",
      "for (int n = -1;",
      "service/LeaderSnapshotsTest",
      "rule45ADamagedExtentIsNeverLookedThroughOrFolded",
      "expected: \"DATA_LOST\""),

  EXTENTS_NOT_INSTALLED(
      "chunkserver",
      "copyset/Installer",
      "outdated.set(at, ",
      "if (slots.get(at).address().index() < 64) outdated.set(at, ",
      "copyset/SnapshotModelTest",
      "rule46AnInstallYieldsAllLayersWhileTheSourceMovesOn",
      "[seed 2000]"),

  ORIGIN_DROPPED_UNDER_ITS_CLONE(
      "mds",
      "snapshot/Catalog",
      "snapshotTable.hasDependants(snapshot)",
      "false",
      "ClonesTest",
      "rule47WhatHasDependantsStaysHiddenAndGoesWithTheLastOne",
      "\"zeros\"] to contain only"),

  EPOCH_NOT_RECOVERED(
      "mds",
      "recovery/LineageComparison",
      "epoch > volume.sequence()",
      "false",
      "SnapshotRecoveryTest",
      "rule48NewerSnapshotsAndClonesReturnAndNoEpochRepeats",
      "request segment failed"),

  EXTENTS_TAKE_RESERVED_SLOTS(
      "chunkserver",
      "service/SpaceGate",
      "Math.max(0, spare) *",
      "Math.max(0, free) *",
      "service/LeaderSnapshotsTest",
      "rule49ExtentsTakeNoReservedSlotAndADeletionFreesTheWaitingWrites",
      "expected: \"NO_SPACE\""),

  SPACE_NOT_CONFIRMED_AFTER_THE_CUT(
      "mds",
      "space/SnapshotAdmission",
      "require(volumes);",
      "",
      "SnapshotReserveTest",
      "d12WithTheFullReserveExtentsThatWereNotReportedYetRefuseTheSnapshot",
      "what is to be refused"),

  RESERVE_WITHHELD_FROM_WRITES(
      "mds",
      "space/ExtentSpace",
      ": spareSlots(disk);",
      ": spareSlots(disk) - VolumeSpace.headroom(disk.slots());",
      "SnapshotReserveTest",
      "d13AnUpgradedPoolWithoutSpaceForItsReserveWarnsAndKeepsItsSpareSlots",
      "the spare slots"),

  HIDDEN_BLOCKS_TAKEN_AT_A_START(
      "chunkserver",
      "layer/DensePlacement",
      "layer.find(Pieces.ALL, visitor);",
      "layer.extents().forEach(extent -> extent.find(Pieces.ALL, visitor));",
      "copyset/DenseExtentsTest",
      "d7AHiddenBlockIsFreeAlsoAfterARestart",
      "the place after the replay"),

  FOLD_ADDS_METADATA(
      "chunkserver",
      "layer/ChunkEditor",
      "if (volume.isDense())",
      "if (false)",
      "copyset/DenseExtentsTest",
      "d8FoldsInAnyOrderTakeNeitherBlocksNorMetadata",
      "metadata after a fold"),

  REPACK_FORGETS_ZEROS(
      "chunkserver",
      "layer/Repacks",
      "before.mask() & ~before.data()",
      "0",
      "copyset/DenseExtentsTest",
      "d9ARepackKeepsContentAndChangedBlocks",
      "changed blocks"),

  DELTA_KEEPS_REMOVED_LAYERS(
      "chunkserver",
      "store/ControlDelta",
      "after.putIfAbsent(chunk, StoredLayers.none(chunk))",
      "{}",
      "store/ControlDeltasTest",
      "d10AnImageWithItsDeltasHasTheCapturedLayersAfterAnyPowerCut",
      "layers after cut"),

  MOVE_IGNORES_LAYERS(
      "mds",
      "topology/SlotUse",
      "left >= needed + awaited",
      "true",
      "ExtentSpaceTest",
      "d11AReplicaMovesOnlyToADiskThatCanHoldItsLayers",
      "the move waits"),

  FORMAT_3_WRITTEN_UNASKED(
      "chunkserver",
      "service/ExtentUpkeep",
      "ClusterFormat.WITH_DENSE_EXTENTS",
      "ClusterFormat.WITH_SNAPSHOTS",
      "service/LeaderSnapshotsTest",
      "d25ALeaderSwitchesToDenseExtentsOnlyInFormat3",
      "layers that older software"),

  SUPERBLOCK_SWITCHES_THE_PLACEMENT(
      "chunkserver",
      "copyset/CopysetStateMachine",
      "installer.caughtUp();",
      "if (store.format() > 2) control.layers().useDenseExtents(at.index());",
      "copyset/DenseExtentsTest",
      "d26PlacesAgreeWheneverAStoreLearnsTheFormatAndLosesPower",
      "checkpoint at"),

  FORMAT_2_WRITTEN_UNASKED(
      "chunkserver",
      "layer/Layers",
      "return volumes.isEmpty() && nextSerial == 0;",
      "return false;",
      "copyset/SnapshotLayersTest",
      "rule50AVolumeWithoutALineageKeepsTheControlStateInFormat1",
      "expected: 2"),

  SWEEP_DELETES_SHARED_PACKS(
      "backup",
      "Sweep",
      ".forEach(garbage::remove)",
      ".size()",
      "GenerationsTest",
      "d3ASweepKeepsTheSharedPacksAndIndexesOfDeletedBackups",
      "the shared packs"),

  ANOTHER_BACKUP_RESUMED(
      "backup",
      "ResumePoint",
      ".id(backup)",
      "",
      "ResumedRestoreTest",
      "d3ARestoreResumesNoOtherBackup",
      "the restored blocks"),

  RESUME_POINT_PASSES_WRITES(
      "backup",
      "RestoreWriter",
      "durable.encode(",
      "reached.encode(",
      "ResumedRestoreTest",
      "d3AResumePointPassesNoUnfinishedWrite",
      "the restored blocks"),

  GENERATIONS_NEVER_MERGED(
      "backup",
      "Packing",
      "kept.size() >= maxGenerations",
      "false",
      "GenerationsTest",
      "d4RandomBackupsRestoreAndStayWithinTheirBounds",
      "the generations"),

  PACKS_SHARE_A_NONCE(
      "backup",
      "FrameCipher",
      ".putLong(id.firstBlock())",
      ".putLong(0)",
      "FrameCipherTest",
      "d5NoNonceRepeatsForAnOwner",
      "the key streams"),

  FORMAT_1_TAKEN_AS_A_PARENT(
      "backup",
      "BackupCreator",
      "other.description().format() == ObjectKind.VERSION",
      "true",
      "BackupFormatTest",
      "d6Format1IsNoParentAndIsSweptBesideFormat2",
      "the parent"),

  REFUSED_RUNS_EXPIRE_NOTHING(
      "operator",
      "backup/ClaimProgress",
      "wanted - refusedRuns",
      "wanted",
      "backup/ClaimProgressTest",
      "d14OnlyRefusalsForSpaceExpireSnapshotsAndNeverTheNewest",
      "the snapshots to keep"),

  DELETED_SNAPSHOT_TAKEN_AS_A_PARENT(
      "backup",
      "Changes",
      "var _ = await(snapshots.snapshotById(earlier));",
      "",
      "BackupCreatorTest",
      "rule51ASnapshotThatIsDeletedDuringTheComparisonIsNoParent",
      "Expecting an empty Optional"),

  SUSPECT_TAKEN_FOR_DAMAGED(
      "chunkserver",
      "service/ReplicaScrub",
      "device.isDamaged(slot.chunk(), block)",
      "block >= 0",
      "service/ReplicaScrubTest",
      "rule52ABlockThatIsOverwrittenAfterTheSurveyIsNeitherAFindingNorRepaired",
      "[repaired blocks] expected: 0 but was: 1"),
  ERASED_ON_THE_WORD_OF_HEARTBEATS(
      "mds",
      "scrub/ErasePermits",
      ".map(this::prove)",
      ".map(java.util.concurrent.CompletableFuture::completedFuture)",
      "ErasePermitsTest",
      "rule53APeerThatFailedAfterItsLastHeartbeatIsNoticed",
      "what is to be refused"),
  ANSWER_BEFORE_THE_JOURNAL(
      "metaserver",
      "tree/Answers",
      " && held.getFirst().position() <= durablePosition",
      "",
      "tree/TreeStoreTest",
      "f1ReadsAndFailuresWaitForTheWritesTheyCouldSee",
      "to match given predicate but this element did"),

  PAGE_REUSED_UNDER_A_READER(
      "metaserver",
      "tree/Checkpoint",
      "parts.pages()::isBeingRead",
      "_ -> false",
      "tree/TreeStoreTest",
      "f2APageIsNotReusedWhileItIsBeingRead",
      "F2: no request overlaps a write"),

  BLOCKS_REUSED_UNDER_A_READER(
      "metaserver",
      "slices/VolumeSlices",
      "reading.deleted.addAll(runs);",
      "allocator.release(runs);",
      "slices/VolumeSlicesTest",
      "f2BlocksAreNotReusedWhileTheyAreBeingRead",
      "but was: \"java.nio.HeapByteBuffer"),

  GAP_IN_THE_JOURNAL_TAKEN_FOR_ITS_END(
      "metaserver",
      "tree/JournalRing",
      " || hasFrameAfter(end.block())",
      "",
      "tree/TreeDamageTest",
      "f3AMissingFrameBeforeTheLastStopsTheStart",
      "to contain: BAD_STORE but was empty"),

  METASERVER_ANSWERS_WITHOUT_A_LEASE(
      "metaserver",
      "tree/Answers",
      "ageNanos >= LEASE.toNanos())",
      "false)",
      "tree/TreeStoreTest",
      "f4AServerThatHasOnlyReadGivesNoStaleAnswer",
      "to contain: NOT_LEADER but was empty"),

  DIRECTORY_MOVED_BELOW_ITSELF(
      "metaserver",
      "namespace/Directories",
      "Refusals.when(Errno.EINVAL, !sameDirectory && isWithin(to, moved));",
      "",
      "maintenance/NamespaceTest",
      "f5OnlyOneOfTwoCrossingRenamesSucceeds",
      "Expecting actual: [0, 0]"),

  REPEATED_CHANGE_APPLIED_AGAIN(
      "metaserver",
      "namespace/Attempt",
      "order <= 0",
      "order < 0",
      "maintenance/NamespaceTest",
      "f6ARepeatedSlotGetsItsReplyAgain",
      "but was: errno: 17"),

  COMMIT_BEFORE_THE_UPLOAD(
      "fsclient",
      "write/Deliveries",
      "lifetime.await(put);",
      "",
      "mount/WritingTest",
      "f7ASliceWhosePutHasFailedIsNotCommitted",
      "Expected size: 1 but was: 0"),

  RANGE_OF_SLICE_IDS_NOT_STORED(
      "metaserver",
      "records/SliceIds",
      "records.header().setLastIdRange(range);",
      "",
      "maintenance/NamespaceTest",
      "f8NoRangeOfIdsIsGivenTwice",
      "4096L to be greater than or equal to: 8192L"),

  FSYNC_WITHOUT_A_COMMIT(
      "fsclient",
      "mount/MountedFiles",
      "case THROUGH -> uploads.drain(file);",
      "case THROUGH -> {}",
      "mount/WritingTest",
      "f9WhatWasSyncedOrClosedNeedsNoCache",
      "but was: []"),

  PROGRESS_OF_A_WRITE_NOT_REPLAYED(
      "fsclient",
      "cache/MountState",
      "writes.put(entry.getProgress().getRequest(), entry.getProgress());",
      "{}",
      "mount/RecoveryTest",
      "f10AnAppendThatIsResentToTwoSuccessorsAppliesOnce",
      "Expecting actual: [7, 7]"),

  KERNEL_PAGES_INVALIDATED(
      "blockdev",
      "fuse/FileReplies",
      "putLong(-1)",
      "putLong(0)",
      "fuse/FileRepliesTest",
      "f11TheOnlyNoticeLeavesTheKernelsPagesAlone",
      "the offset from which pages are dropped"),

  UNLOCK_WITHOUT_A_COMMIT(
      "fsclient",
      "mount/Locks",
      "uploads.drainWithoutLimit(file);",
      "",
      "mount/SharingTest",
      "f12ALockSeesWhatWasWrittenUnderTheLastOne",
      "could not find the following elements"),

  TRUNCATION_OVERTAKES_PENDING_WRITES(
      "fsclient",
      "write/AttributeOrder",
      "uploads.drain(file);",
      "",
      "mount/WritingTest",
      "f13TruncatedBytesNeverReturn",
      "but was: [115, -43, 26"),

  COPY_OF_A_TRUNCATED_BLOCK_KEPT(
      "metaserver",
      "maintenance/BlockCompaction",
      "current.record().getGeneration() == copied.record().getGeneration()",
      "true",
      "maintenance/MaintenanceTest",
      "f14ATruncationDuringCompactionIsKept",
      "but was: [115, -43, 26"),

  SWEEP_TAKES_WHAT_CAN_BE_COMMITTED(
      "metaserver",
      "maintenance/Sweeper",
      "slice.getId() < one.getSettledBelow()",
      "true",
      "maintenance/MaintenanceTest",
      "f15TheSweepTakesOnlyWhatCannotBeCommitted",
      "Expected size: 3 but was: 1"),

  COPY_OF_A_CLUSTER_DELETES_OBJECTS(
      "metaserver",
      "maintenance/Ownership",
      "made.stream().noneMatch(last -> covers(last, found.get()))",
      "false",
      "maintenance/OwnershipTest",
      "f15ACopyNeitherDeletesNorOverwritesTheOriginalsObjects",
      "the original's objects"),

  SHORT_VOLUME_NOT_COMPACTED(
      "metaserver",
      "maintenance/CompactionQueue",
      "? Block.Urgency.WASTEFUL :",
      "? Block.Urgency.DUE :",
      "maintenance/ShortVolumeTest",
      "f20AFullFileSystemCanBeOverwrittenAndEmptied",
      "no space after maintenance"),

  FETCHED_SLICE_NOT_VERIFIED(
      "fsclient",
      "read/SliceReader",
      "parts.matches(content)",
      "true",
      "mount/ReadingTest",
      "f16BadObjectsAreFetchedAgainOrEio",
      "expected: 5 but was: 0"),

  LOCK_TAKEN_WITHOUT_A_FENCE(
      "metaserver",
      "namespace/Locks",
      "holders.forEach(holder -> admission.fence(records.session(holder).orElseThrow()));",
      "",
      "maintenance/NamespaceTest",
      "f17ALockMovesOnlyWithAFenceOfItsUnresponsiveHolder",
      "Expecting code to raise a throwable"),

  OPEN_ORPHAN_DELETED(
      "metaserver",
      "namespace/Orphans",
      "!liveness.isOpen(id) && ",
      "",
      "maintenance/NamespaceTest",
      "f18AnUnlinkedFileStaysUntilNoSessionCanHaveItOpen",
      "while the file is open"),

  SALVAGE_WRITES_OVER_NEWER_DATA(
      "fsclient",
      "write/Salvage",
      "Writers.isChangedByOthers(file, oldSession, slice.origin().getDataVersion())",
      "false",
      "mount/RecoveryTest",
      "f19ARebootSkipsWhatIsAppliedAndNeverWritesOverNewerData",
      "but was: [57, 114, 44"),

  FEATURE_USED_WITHOUT_AGREEMENT(
      "fsclient",
      "session/Session",
      "return features.contains(feature);",
      "return true;",
      "mount/AppendTest",
      "f21AppendsContinueAfterAFailoverToAnOlderMetaserver",
      "requests that need a feature"),

  PAGES_KEPT_AFTER_A_REWRITE(
      "fsclient",
      "session/FileState",
      "pages.invalidate();",
      "",
      "mount/CoherenceTest",
      "f22ALockRevealsARewriteOfAnotherFileThatKeptSizeAndTime",
      "the kernel asks before it reads"),

  DATA_VOLUME_LEFT_OUT_OF_THE_CUT(
      "mds",
      "filesystem/FileSystemCuts",
      "one.volumes().stream()",
      "one.volumes().stream().limit(1)",
      "FileSystemSnapshotsTest",
      "f24AGroupCutsAllVolumesTogetherAndListsOnlyWhatUsersNamed",
      "the cut of the data"),

  CUT_BEFORE_THE_PIN_IS_OPEN(
      "mds",
      "filesystem/FileSystemCuts",
      "snapshot.pin() == Pin.REQUESTED",
      "false",
      "FileSystemSnapshotsTest",
      "f25NothingIsCutBeforeThePinIsOpenAndAFailureLeavesNoPin",
      "cuts without a pin"),

  ANCESTOR_PURGED_BEFORE_ITS_HEIRS(
      "mds",
      "filesystem/FileSystemTable",
      " || heirs(record).findAny().isPresent()",
      "",
      "FileSystemSnapshotsTest",
      "f26APrefixIsEmptiedOnlyAfterThoseOfAllItsHeirs",
      "the order of purges"),

  REPLACED_FILE_SYSTEM_STILL_SERVED(
      "mds",
      "filesystem/FileSystemClones",
      "old.in(new Phase.Retained(false))",
      "old",
      "FileSystemSnapshotsTest",
      "f27InS3ARollbackFencesTheOldIdAndKeepsTheNameAndTheSnapshots",
      "served file systems"),

  ACL_KEEPS_ITS_MASK_AFTER_A_CHMOD(
      "metaserver",
      "namespace/Xattrs",
      "storedAcl(inode, value).withMode(inode.attributes().getMode());",
      "value.substring(0);",
      "maintenance/AclsTest",
      "f30ModeAndAclChangeTogether",
      "after chmod"),

  APPEND_PLACED_BY_THE_MOUNT(
      "fsclient",
      "write/Writes",
      "mount.session().supports(Feature.APPENDS)",
      "false",
      "mount/AppendTest",
      "f31PendingAppendsOfTwoHostsAreBothKept",
      "could not find the following elements"),

  FEATURE_ENABLED_BESIDE_AN_OLD_MOUNT(
      "metaserver",
      "namespace/Features",
      ".allMatch(",
      ".anyMatch(",
      "maintenance/FeaturesTest",
      "f21AFeatureWaitsForTheUpgradeAndForTheLastOldMount",
      "not to contain"),

  HELD_SLICE_SWEPT(
      "metaserver",
      "records/SliceIds",
      "|| records.has(Table.HELD.key(slice.getId()))",
      "",
      "maintenance/PinsTest",
      "f25APinThatTheMdsHasForgottenHoldsItsSlicesAndIsReported",
      "could not find the following element"),

  HELD_SLICES_NOT_FLATTENED(
      "metaserver",
      "maintenance/Flattener",
      "new Pins(records).needed(dead).stream()",
      "dead.stream().limit(0)",
      "maintenance/ClonesTest",
      "f26FlatteningCopiesWhatOnlyTheClonesSnapshotsNeed",
      "Expected size: 100 but was: 0"),

  COPY_OF_AN_INLINE_SLICE_SWEPT(
      "metaserver",
      "records/SliceIds",
      "|| new InlineSlices(records).has(slice)",
      "",
      "maintenance/InlineSlicesTest",
      "f23NeitherASweepNorAFailoverLosesACopyThatIsNotRecordedYet",
      "could not find the following elements"),

  INCOMPLETE_COPY_GETS_ITS_TIMES(
      "fsclient",
      "cache/MountState",
      "later.dropTimes();",
      "",
      "mount/DeferredTimesTest",
      "f33AnIncompleteCopyDoesNotGetItsTimes",
      "not to be equal to"),

  LATE_DATA_COMMITTED(
      "metaserver",
      "namespace/Commits",
      "basis.getPosition() < session.getReturnedAt()",
      "false",
      "maintenance/LateDataTest",
      "f32LateDataNeverReplacesAnotherHostsChange",
      "expected: 116 but was: 0"),

  BACKUP_WITH_DAMAGED_DATA_COUNTED(
      "backup",
      "DataParts",
      "problem.isEmpty() ? Backup.State.COMPLETE : Backup.State.DAMAGED,",
      "Backup.State.COMPLETE,",
      "FileSystemBackupsTest",
      "f28AMissingObjectIsNamedAndPruningKeepsTheLastGoodBackup",
      "Expecting empty but was"),

  IMPORT_WITHOUT_A_LOOK_AT_THE_POINT(
      "backup",
      "Importer",
      "requireListed(source, point);",
      "",
      "RecoveryPointsTest",
      "f29AnImportKeepsItsObjectsOrFails",
      "imported without its objects"),

  LEASE_GRANTED_DURING_A_CHANGE(
      "metaserver",
      "namespace/Leases",
      "(running == null || running.session() == session)",
      "true",
      "namespace/LeasesTest",
      "f34NoLeaseIsGrantedDuringOrSoonAfterAChange",
      "to be false but was true"),

  FRAMES_OF_ANY_ROLE_HANDLED(
      "protocol",
      "data/AcceptedConnection",
      "!allowed.contains(frame.type())",
      "false",
      "data/FrameRightsTest",
      "ruleS2ACertificateSendsOnlyTheFramesOfItsRole",
      "to contain only"),

  NODE_OPENS_AN_UNPUBLISHED_VOLUME(
      "mds",
      "volume/PublishedVolumes",
      "!isPublished(volume, host)",
      "false",
      "PublishedVolumesTest",
      "ruleS8ANodeOpensAVolumeOnlyWhileItIsPublishedThere",
      "what is to be refused"),

  STALLED_CALLS_DISPLACE_THE_NEWEST(
      "protocol",
      "control/UnprovenCalls",
      "waiting.removeFirst()",
      "waiting.removeLast()",
      "control/StalledHandshakesTest",
      "ruleS10AnOpenAndAHealthCheckSucceedDuring256StalledHandshakes",
      "the request did not arrive"),

  CREDIT_NOT_COUNTED_AGAINST_THE_QUOTA(
      "metaserver",
      "namespace/Quota",
      " - records.header().getCreditBytes());",
      ");",
      "maintenance/NamespaceTest",
      "f20ACommitNeverTakesTheCreditOfAnotherSession",
      "expected: 28 but was: 0"),

  READ_CACHE_IN_THE_CLEAR(
      "fsclient",
      "cache/SliceFiles",
      "new CacheFormat.Sealed(keys.get().slices())",
      "CacheFormat.Plain.BYTES",
      "mount/EncryptedMountTest",
      "ruleS11OnlyAPlainFileSystemLeavesItsContentInCachesAndBuckets",
      "Expecting empty but was"),

  PART_VALID_IN_ANY_PLACE(
      "fsprotocol",
      "SliceCipher",
      "putInt(offset / CHECKSUM_BYTES)",
      "putInt(0)",
      "SealedSlicesTest",
      "ruleS15APartIsValidOnlyInItsPlaceAndItsSlice",
      "Expecting code to raise a throwable"),

  UNWRITTEN_BLOCKS_DECRYPTED(
      "client",
      "volume/XtsBlocks",
      "!Arrays.equals(block, ZEROS)",
      "true",
      "volume/EncryptionTest",
      "ruleS12AGrownVolumeReadsZerosInItsNewPart",
      "to contain exactly"),

  ENCRYPTED_VOLUME_BACKED_UP_WITHOUT_A_KEY(
      "backup",
      "EncryptedVolumes",
      "request.key().isEmpty()",
      "false",
      "EncryptedVolumeBackupsTest",
      "ruleS14ABackupWithoutAKeyIsRefusedBeforeItWritesAnything",
      "Expecting code to raise a throwable"),

  KEYS_OF_GRANTS_NOT_RECOVERED(
      "mds",
      "recovery/Survey",
      "admission.key().isPresent()",
      "admission.key().isEmpty()",
      "EncryptedVolumesTest",
      "ruleS13OlderMetadataLosesTheKeyOfNoNewerVolume",
      "the key of recovered-"),

  SERVER_OF_ANY_ROLE_ACCEPTED(
      "protocol",
      "tls/PeerTrust",
      "expected.get() != peer.role()",
      "false",
      "data/TlsFramesTest",
      "ruleS1CallsReachOnlyAMetaserver",
      "Expecting code to raise a throwable"),

  PLAIN_CLIENTS_REFUSED_TOO_EARLY(
      "protocol",
      "tls/TlsCredentials",
      "case OPTIONAL -> !server;",
      "case OPTIONAL -> false;",
      "data/TlsFramesTest",
      "ruleS3AStricterModeClosesThePlainConnectionsThatItRefuses",
      "to be true but was false"),

  TLS_STEP_TAKEN_BEFORE_THE_LAST_HAS_ARRIVED(
      "operator",
      "tls/TlsPlanner",
      "unconfirmed.isPresent()",
      "false",
      "tls/TlsModelTest",
      "ruleS4SwitchingBothWaysRefusesNoProcess",
      "calls a server with"),

  EXPIRED_CERTIFICATE_REPLACES_A_VALID_ONE(
      "protocol",
      "tls/TlsCredentials",
      "problem.isPresent() && current.own().dateProblem().isEmpty()",
      "false",
      "tls/TlsCredentialsTest",
      "ruleS5TheLastValidSetStaysUntilTheNextIsComplete",
      "expected: TlsState"),

  RETIRED_CERTIFICATE_STAYS_TRUSTED(
      "operator",
      "etcd/EtcdCertificates",
      "(mayAdvance ? trustingOnly(authority) : this)",
      "this",
      "etcd/EtcdCertificatesTest",
      "ruleS6EachStepAcceptsItsNeighboursAndTheLastRefusesTheRetiredCertificate",
      "to be false but was true"),

  NODES_GET_EVERY_STORE(
      "operator",
      "cluster/StoreCopies",
      ".filter(ObjectStoreSpec::servesFileSystems)",
      ".sequential()",
      "cluster/StoreCopiesTest",
      "ruleS7NodesGetNoKeysOfAStoreForBackups",
      "some elements were not expected"),

  PLAN_NAMES_ANY_POD(
      "operator",
      "failover/Plan",
      "ObjectNames.isValid(name.asText())",
      "true",
      "failover/PlanTest",
      "ruleS9AnythingElseIsMalformed",
      "Expecting an empty Optional");

  private final WrongLine line;
  private final Witness witness;
  private final String finding;

  /**
   * @param finding words of the assertion that fails, whatever white space is between them
   */
  RuleBug(
      String room,
      String type,
      String right,
      String wrong,
      String tests,
      String test,
      String finding) {
    this.line = new WrongLine(room, type, right, wrong);
    this.witness = new Witness(room, tests, test);
    this.finding = finding;
  }

  /** As in its heading, such as 2 or F7. */
  String rule() {
    return witness
        .method()
        .replaceFirst("^rule0?(\\d+).*", "$1")
        .replaceFirst("^ruleS(\\d+).*", "S$1")
        .replaceFirst("^f(\\d+).*", "F$1")
        .replaceFirst("^d(\\d+).*", "D$1");
  }

  WrongLine line() {
    return line;
  }

  Witness witness() {
    return witness;
  }

  String finding() {
    return finding;
  }
}
