package io.kurve.dist.harness;

import io.kurve.dist.planted.WrongLine;
import java.util.EnumSet;
import java.util.Set;

/**
 * Mistakes that somebody could make in a chunkserver: a line of its sources is changed, and the
 * class made from it stands before the right one in the processes' class path.
 */
public enum PlantedBug {
  /** Who lost the volume may still write. */
  FENCED_MAY_WRITE(
      "chunkserver",
      "copyset/VolumeControl",
      "admitted.keySet().retainAll(grant.admitted());",
      "",
      Set.of(),
      "fenced attachment"),

  /** Who led before answers reads as if it still did. */
  READ_WITHOUT_LEASE(
      "chunkserver",
      "service/ReplicaReads",
      "finish(read, Replies.notLeader(refused.leader(), refused.why()));",
      "queue(read);",
      EnumSet.of(Nemesis.Kind.CUT, Nemesis.Kind.TRANSFER),
      "can't be explained"),

  /** A follower serves a local read before it has applied the reader's latest write. */
  FOLLOWER_LAG_IGNORED(
      "chunkserver",
      "service/LocalReadGate",
      "machine.applied().index() < wanted.minIndex()",
      "false",
      Set.of(Nemesis.Kind.SLOW),
      "can't be explained"),

  /** What the disk gives is believed. */
  BLOCK_CHECKSUM_NOT_VERIFIED(
      "chunkserver",
      "store/BlockReader",
      "checksum.update(target);",
      "checksum.update(target); checksums[n] = (int) checksum.getValue();",
      Set.of(Nemesis.Kind.ROT_ALL),
      "can't be explained"),

  /** What is appended to the log is answered before it is on the disk. */
  APPEND_NOT_SYNCED(
      "consensus",
      "wal/RingWriter",
      "disk.writeDurably(",
      "disk.write(",
      Set.of(Nemesis.Kind.POWER_CUT),
      "is damaged at offset");

  private final WrongLine line;
  private final Set<Nemesis.Kind> kinds;
  private final String finding;

  /**
   * @param kinds what has to go wrong beside it
   * @param finding what the harness says of it
   */
  PlantedBug(
      String room,
      String type,
      String right,
      String wrong,
      Set<Nemesis.Kind> kinds,
      String finding) {
    this.line = new WrongLine(room, type, right, wrong);
    this.kinds = kinds;
    this.finding = finding;
  }

  Set<Nemesis.Kind> kinds() {
    return kinds;
  }

  String finding() {
    return finding;
  }

  public WrongLine line() {
    return line;
  }
}
