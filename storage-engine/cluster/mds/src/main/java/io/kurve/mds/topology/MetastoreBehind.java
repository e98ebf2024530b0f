package io.kurve.mds.topology;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.metadata.ChunkserverReport.Seen;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.cluster.IdKind;
import io.kurve.mds.leadership.LeaderContext;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that somebody has seen more than this MDS knows: then the metadata store is an older copy
 * or another one, ids would be given twice, and nothing may be served.
 */
public final class MetastoreBehind {
  public static final String CURE =
      "the metadata store is an older copy: restore the newest copy, or continue from this copy"
          + " with `kurve recover`; no data has been touched";
  private static final Logger LOG = LoggerFactory.getLogger(MetastoreBehind.class);

  private final LeaderContext context;
  private final ClusterTable clusterTable;
  private final Map<String, Seen> heard = new TreeMap<>();
  private @Nullable KurveException found;

  public MetastoreBehind(LeaderContext context) {
    this.context = context;
    this.clusterTable = context.table(ClusterTable.class);
  }

  /** Set once and for the rest of the term. */
  public Optional<KurveException> found() {
    return Optional.ofNullable(found);
  }

  /**
   * @throws KurveException when a chunkserver has seen more; all else is refused from then on
   */
  public void compare(String who, Seen seen) {
    heard.put(who, seen);
    if (found != null) {
      throw found;
    }
    otherHistory(who, seen)
        .or(() -> more(who, "term", seen.term().value(), context.term().value()))
        .or(() ->
            more(
                who,
                "metadata store revision",
                seen.metastoreRevision(),
                context.image().revision()))
        .or(() -> more(who, "id", seen.highestId(), reserved(IdKind.GENERAL)))
        .or(() ->
            more(
                who,
                "attachment id",
                seen.highestAttachment().value(),
                reserved(IdKind.ATTACHMENT)))
        .ifPresent(why -> {
          LOG.error("refusing to serve: {}", why.oneLine());
          found = why;
          throw why;
        });
  }

  public boolean heardOf(ChunkserverId chunkserver) {
    return heard.containsKey(chunkserver.toString());
  }

  /** The highest of each number that anybody has seen, this MDS too. */
  public Seen highest() {
    Seen highest =
        new Seen(
            context.term(),
            context.image().revision(),
            reserved(IdKind.GENERAL),
            new AttachmentId(reserved(IdKind.ATTACHMENT)));
    return heard.values().stream().reduce(highest, Seen::raisedBy);
  }

  /** Whether a disk has reported a copy of the metadata with changes that this store lacks. */
  public boolean diskHasNewerCopy() {
    return heard.values().stream()
        .mapToLong(Seen::copyRevision)
        .anyMatch(copy ->
            copy > context.image().revision()
                || clusterTable.revisions().unknown().stream().anyMatch(gap -> gap.has(copy)));
  }

  /**
   * A host may be wrong about its attachment: that alone stops nobody else.
   *
   * @throws KurveException when no such attachment can have been given
   */
  public void check(AttachmentId attachment) {
    more("the caller", "attachment id", attachment.value(), reserved(IdKind.ATTACHMENT))
        .ifPresent(why -> {
          throw why;
        });
  }

  /** What happened after the copy was made that this store was imported from. */
  private Optional<KurveException> otherHistory(String who, Seen seen) {
    return clusterTable.revisions().unknown().stream()
        .filter(gap -> gap.has(seen.metastoreRevision()) || gap.has(seen.term().value()))
        .findFirst()
        .map(gap ->
            new KurveException(
                ErrorCode.REFUSED,
                who
                    + " has seen revision "
                    + seen.metastoreRevision()
                    + "; the metadata store was imported from a copy of revision "
                    + gap.after(),
                CURE));
  }

  private long reserved(IdKind kind) {
    return clusterTable.reservedThrough(kind);
  }

  private static Optional<KurveException> more(String who, String what, long seen, long known) {
    return seen <= known
        ? Optional.empty()
        : Optional.of(
            new KurveException(
                ErrorCode.REFUSED,
                who + " has seen " + what + " " + seen + "; this MDS knows only up to " + known,
                CURE));
  }
}
