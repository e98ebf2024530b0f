package io.kurve.mds.topology;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.Membership;
import io.kurve.mds.record.Keys;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.RecordReader;
import io.kurve.mds.record.RecordWriter;
import io.kurve.mds.record.StoredRecord;
import java.util.List;
import java.util.stream.Stream;

/**
 * A copyset and its members.
 *
 * @param membership space is reserved on the disks of learners as on those of voters
 * @param epoch raised with each change of the voters; 0 while they are the initial ones
 */
public record CopysetRecord(
    CopysetKey copyset, Membership membership, ChunkserverId preferredLeader, long epoch)
    implements StoredRecord {

  /** Version 2 added the epoch. */
  static final RecordKind<CopysetRecord> KIND =
      RecordKind.fixedLayout(5, 2, CopysetRecord.class, CopysetRecord::write, CopysetRecord::read);

  /** A new copyset, which its members are to found. */
  public static CopysetRecord create(
      CopysetId id, List<ReplicaId> members, ChunkserverId preferredLeader) {
    return new CopysetRecord(
        new CopysetKey(id, CopysetGeneration.FIRST),
        Membership.ofVoters(members),
        preferredLeader,
        0);
  }

  /** Voters, then learners. */
  public List<ReplicaId> members() {
    return membership.learners().isEmpty()
        ? membership.voters()
        : Stream.concat(membership.voters().stream(), membership.learners().stream()).toList();
  }

  public boolean hasMember(ReplicaId replica) {
    return membership.voters().contains(replica) || membership.learners().contains(replica);
  }

  @Override
  public String key() {
    return Keys.of("copyset", copyset.id().value());
  }

  @Override
  public RecordKind<CopysetRecord> kind() {
    return KIND;
  }

  private void write(RecordWriter out) {
    out.copyset(copyset);
    out.list(membership.voters(), RecordWriter::replica);
    out.list(membership.learners(), RecordWriter::replica);
    out.i64(preferredLeader.value()).i64(epoch);
  }

  private static CopysetRecord read(RecordReader in, int version) {
    return new CopysetRecord(
        in.copyset(),
        new Membership(in.list(RecordReader::replica), in.list(RecordReader::replica)),
        new ChunkserverId(in.i64()),
        version >= 2 ? in.i64() : 0);
  }
}
