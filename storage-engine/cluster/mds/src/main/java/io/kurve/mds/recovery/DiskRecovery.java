package io.kurve.mds.recovery;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.ChunkserverRegistry.Newcomer;
import io.kurve.core.metadata.DiskCopies.CopyHeader;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.time.EventLoop;
import io.kurve.mds.backup.CopyImport;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.leadership.MdsPorts;
import io.kurve.mds.leadership.Timeouts;
import io.kurve.mds.leadership.Timings;
import io.kurve.mds.state.Image;
import io.kurve.mds.topology.ChunkserverRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fills an empty metadata store from the copies on the disks (rule 58).
 *
 * <pre>
 *   listen   every chunkserver registers, with its address and the revision of its copy
 *   fetch    the intact copy with the highest revision; again if a newer copy appears
 *   wait     for every disk that this copy lists, unless the order gives the disk up
 *   import   the copy, with the records that begin a {@link Recovery}
 * </pre>
 *
 * <p>No disk is changed, and the store holds no cluster before the import's last transaction, so
 * any MDS can begin again. Runs on the loop.
 */
public final class DiskRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(DiskRecovery.class);
  private static final Duration POLL = Duration.ofMillis(500);

  private final MdsPorts ports;
  private final Timings timings;
  private final DiskRecoveryOrder order;
  private final Supplier<Image> emptyImage;
  private final Map<ReplicaId, Newcomer> heard = new TreeMap<>();
  private final Set<StoreId> present = new TreeSet<>();
  private final Set<ReplicaId> damaged = new TreeSet<>();

  /** Outlasts a term, because decoding a large copy can take longer than the leader's lease. */
  private @Nullable Fetched fetched;

  private KurveException obstacle = waitingForChunkservers();
  private long sinceNanos;
  private int term;

  private record Fetched(long revision, RecoverySource source) {}

  public DiskRecovery(
      MdsPorts ports, Timings timings, DiskRecoveryOrder order, Supplier<Image> emptyImage) {
    this.ports = ports;
    this.timings = timings;
    this.order = order;
    this.emptyImage = emptyImage;
  }

  /**
   * @param done runs once the store holds a cluster, unless {@link #pause} comes first
   */
  public void begin(Runnable done) {
    heard.clear();
    present.clear();
    damaged.clear();
    sinceNanos = ports.loop().nanoTime();
    poll(++term, done);
  }

  /** This MDS no longer leads. */
  public void pause() {
    term++;
  }

  public ClusterId cluster() {
    return order.cluster();
  }

  /** What the recovery is waiting for, and what to do. */
  public KurveException obstacle() {
    return new KurveException(
        ErrorCode.UNAVAILABLE,
        "the metadata is being recovered from the disks: " + obstacle.text(),
        obstacle.cure());
  }

  public void hear(Newcomer disk) {
    // A store without an id has never been confirmed, and holds nothing.
    if (disk.cluster().equals(order.cluster())) {
      present.add(disk.store());
      disk.id().ifPresent(id -> heard.put(new ReplicaId(id, disk.store()), disk));
    }
  }

  private void poll(int mine, Runnable done) {
    if (mine != term) {
      return;
    }
    var _ =
        hasCluster()
            .thenCompose(has ->
                has || mine != term
                    ? CompletableFuture.completedStage(has)
                    : step().thenApply(_ -> false))
            .whenComplete((finished, failure) ->
                ports
                    .loop()
                    .execute(() -> {
                      if (failure != null) {
                        note(LeaderContext.cause(failure));
                      }
                      if (failure == null && finished && mine == term) {
                        done.run();
                      } else {
                        EventLoop.Timer _ = ports.loop().schedule(POLL, () -> poll(mine, done));
                      }
                    }));
  }

  private CompletionStage<Boolean> hasCluster() {
    return soon(CopyImport.holdsCluster(ports.store()));
  }

  private void note(Throwable failure) {
    if (!(failure instanceof KurveException known)) {
      throw ports.faults().halt("the recovery from the disks failed", failure);
    }
    if (!known.text().equals(obstacle.text())) {
      LOG.warn("the recovery from the disks is waiting: {}", known.oneLine());
    }
    obstacle = known;
  }

  private CompletionStage<Void> step() {
    long known = fetched == null ? 0 : fetched.revision();
    Optional<ReplicaId> newer =
        heard.keySet().stream()
            .filter(disk -> !damaged.contains(disk) && revisionOn(disk) > known)
            .max(Comparator.comparingLong(this::revisionOn));
    if (newer.isPresent()) {
      return fetch(newer.get());
    }
    // Only a disk that no fetched copy lists can still bring a newer copy. Such a disk gets this
    // long to register.
    if (heard.isEmpty()
        || ports.loop().nanoTime() - sinceNanos < timings.offlineAfter().toNanos()) {
      throw waitingForChunkservers();
    }
    if (fetched == null) {
      throw waiting(
          "no disk that has reported holds an intact copy",
          "start the other chunkservers; below cluster format 4, disks keep no copy, so restore a backup with `kurve metadata import`");
    }
    RecoverySource source = fetched.source();
    List<ChunkserverRecord> lost = lostDisks(source);
    LOG.warn("importing the disks' copy of revision {}", known);
    obstacle = waiting("the copy is being imported", "wait: the recovery continues automatically");
    return source.importInto(
        ports.store(),
        heard.values().stream().map(Newcomer::seen).toList(),
        lost,
        order.options(),
        ports.wallClock().instant());
  }

  private List<ChunkserverRecord> lostDisks(RecoverySource source) {
    DiskRecoveryOrder.Occasion occasion = source.occasion();
    DiskRecoveryOrder applying = order.on(occasion);
    List<String> spent = order.spentOptions(occasion);
    String ignored =
        spent.isEmpty()
            ? ""
            : "; left from an earlier recovery, and ignored: " + String.join(", ", spent);
    List<ChunkserverRecord> missing = source.missingDisks(present);
    String declareLost =
        "start the chunkservers; if these disks are permanently lost, restart the MDS with --from-disks --lost "
            + missing.stream().map(occasion::shortName).collect(Collectors.joining(","));
    List<ChunkserverRecord> awaited =
        missing.stream().filter(disk -> !applying.givesUp(disk, missing)).toList();
    if (!awaited.isEmpty()) {
      throw waiting("waiting for " + Recovery.names(awaited) + ignored, declareLost);
    }
    Optional<String> loss = source.lostMajorities(present);
    if (loss.isPresent() && !applying.acceptLoss()) {
      throw waiting(
          loss.get() + ignored,
          "bring one of the disks back; or restart the MDS with %s added, and then run `kurve copyset recover`"
              .formatted(occasion.acceptance()));
    }
    List<ChunkserverRecord> namedOnly =
        source.disksOfDeadCopysets(present).stream()
            .filter(disk -> !applying.namesById(disk))
            .toList();
    if (!namedOnly.isEmpty()) {
      throw waiting(
          "copysets would lose all their data with %s, so each of these disks must be declared lost by its id"
              .formatted(Recovery.names(namedOnly)),
          declareLost);
    }
    return missing.stream()
        .map(disk ->
            applying.acceptLoss() && applying.namesById(disk)
                ? disk.withLossAccepted()
                : disk.suspendedFor(Recovery.GIVEN_UP))
        .toList();
  }

  private long revisionOn(ReplicaId disk) {
    return Objects.requireNonNull(heard.get(disk)).seen().copyRevision();
  }

  private CompletionStage<Void> fetch(ReplicaId disk) {
    Newcomer holder = Objects.requireNonNull(heard.get(disk));
    String name = "the copy on " + holder.diskName();
    ports.addresses().accept(Map.of(disk, holder.addresses()));
    List<Bytes> pieces = new ArrayList<>();
    return readPieces(disk, pieces)
        .handle((header, failure) -> {
          if (failure == null && header.describes(pieces)) {
            fetched = null; // Frees the heap for decoding.
            fetched =
                new Fetched(header.revision(), new RecoverySource(name, pieces, emptyImage.get()));
          } else if (failure == null || isDamage(LeaderContext.cause(failure))) {
            LOG.warn("{} is damaged; trying the next newest copy", name);
            damaged.add(disk);
          } else {
            // The chunkserver registers again if it runs. Until then, its disk counts as missing.
            heard.remove(disk);
            present.remove(disk.store());
            sinceNanos = ports.loop().nanoTime();
            throw waiting(
                name + " can't be fetched: " + LeaderContext.cause(failure).getMessage(),
                "check that the MDS can reach that chunkserver");
          }
          return disk;
        })
        .thenAccept(_ -> {});
  }

  private static boolean isDamage(Throwable failure) {
    return failure instanceof KurveException known
        && (known.code() == ErrorCode.BAD_STORE || known.code() == ErrorCode.NOT_FOUND);
  }

  /** A flat chain, because a stage nested for each piece could overflow the stack. */
  private CompletionStage<CopyHeader> readPieces(ReplicaId disk, List<Bytes> pieces) {
    return readNext(disk, pieces)
        .thenCompose(header -> {
          CompletionStage<CopyHeader> read = CompletableFuture.completedStage(header);
          for (int index = 1; index < header.pieces(); index++) {
            read = read.thenCompose(_ -> readNext(disk, pieces));
          }
          return read;
        });
  }

  private CompletionStage<CopyHeader> readNext(ReplicaId disk, List<Bytes> pieces) {
    return soon(ports.commands().readMetadataCopy(disk, pieces.size()))
        .thenApply(piece -> {
          pieces.add(piece.data());
          return piece.header();
        });
  }

  private <T> CompletionStage<T> soon(CompletionStage<T> answer) {
    return Timeouts.onLoop(ports.loop(), timings.deadline(), answer);
  }

  private static KurveException waitingForChunkservers() {
    return waiting("waiting for the chunkservers to report", "start every chunkserver");
  }

  private static KurveException waiting(String cause, String remedy) {
    return new KurveException(ErrorCode.UNAVAILABLE, cause, remedy);
  }
}
