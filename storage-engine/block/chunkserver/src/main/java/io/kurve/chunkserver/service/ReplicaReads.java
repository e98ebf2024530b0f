package io.kurve.chunkserver.service;

import io.kurve.chunkserver.copyset.CommandReply;
import io.kurve.chunkserver.copyset.CopysetStateMachine;
import io.kurve.chunkserver.copyset.VolumeBlocks;
import io.kurve.chunkserver.service.RequestTraces.Work;
import io.kurve.chunkserver.service.ServiceMetrics.Stage;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.data.DataReply;
import io.kurve.core.data.DataRequest;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.RequestId;
import io.kurve.core.log.ReadPermission;
import io.kurve.core.unit.Geometry;
import io.kurve.protocol.data.DataResponder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Reads of one replica. A leader proves its leadership after the read has arrived and before the
 * state is looked at, so what is read is no older than any write answered before the read. A read
 * that any replica may serve passes the {@link LocalReadGate} instead.
 */
final class ReplicaReads {
  /** Longer reads would keep the thread that brought them from others' messages. */
  private static final int MOST_BLOCKS_AT_ONCE = 8;

  private final CopysetStateMachine machine;
  private final LeaderProof proof;
  private final LocalReadGate gate;
  private final AdmissionContext shared;
  private final BlockRepair repair;
  private final Executor repairs;
  private final ReadPolling polling = new ReadPolling();

  /** One call waits for the repair thread at most: peers that hang hold it for seconds. */
  private final AtomicBoolean repairsAgain = new AtomicBoolean();

  /**
   * @param repairs bounded: throws RejectedExecutionException when full
   */
  ReplicaReads(
      CopysetStateMachine machine,
      LeaderProof proof,
      LocalReadGate gate,
      AdmissionContext shared,
      BlockRepair repair,
      Executor repairs) {
    this.machine = machine;
    this.proof = proof;
    this.gate = gate;
    this.shared = shared;
    this.repair = repair;
    this.repairs = repairs;
  }

  void submit(
      DataRequest request, DataRequest.Source source, Arrival arrival, DataResponder responder) {
    ReadRequest read = new ReadRequest(request, source, arrival, responder);
    switch (source) {
      case DataRequest.Leader _ ->
          proof.ask(permission -> {
            switch (permission) {
              case ReadPermission.Refused refused ->
                  finish(read, Replies.notLeader(refused.leader(), refused.why()));
              case ReadPermission.Granted _ -> begin(read);
            }
          });
      case DataRequest.AnyReplica _ -> {
        // The client should not wait in the disk's queue for a refusal.
        if (read.isShort() || !refused(read, arrival.atNanos())) {
          begin(read);
        }
      }
    }
  }

  private void begin(ReadRequest read) {
    // Reading the floor takes the Raft node's lock, for which the network thread must not wait.
    if (!read.isShort() || read.source().equals(DataRequest.Leader.WITH_FLOOR)) {
      queue(read);
    } else if (!servedAtOnce(read)) {
      if (polling.isWorthATry()) {
        poll(read);
      } else {
        queue(read);
      }
    }
  }

  /** The kernel reads what was missed; from a fast disk it comes sooner than two threads wake. */
  private void poll(ReadRequest read) {
    if (shared.nanoTime().getAsLong() - read.arrivedNanos() > ReadPolling.LONGEST.toNanos()) {
      polling.wasInVain();
      queue(read);
    } else if (!read.responder().nextTurn(() -> lookAgain(read))) {
      queue(read);
    }
  }

  private void lookAgain(ReadRequest read) {
    if (servedAtOnce(read)) {
      polling.paid();
    } else {
      poll(read);
    }
  }

  /** From the cache, in this thread: handing a short read over costs more than reading it. */
  private boolean servedAtOnce(ReadRequest read) {
    long begin = shared.nanoTime().getAsLong();
    if (refused(read, begin)) {
      return true;
    }
    ByteBuffer target = read.target();
    int[] checksums = new int[read.blockCount()];
    try {
      if (!machine
          .volumeBlocks()
          .readIfCached(read.address(), read.firstBlock(), target, checksums)) {
        return false;
      }
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      // The pool meets it again, and answers or halts; here it would leave the request open.
      return false;
    }
    shared.metrics().took(Stage.QUEUE, begin - read.arrivedNanos());
    shared.metrics().took(Stage.DISK, shared.nanoTime().getAsLong() - begin);
    finish(read, data(read, target, checksums), begin);
    return true;
  }

  private DataReply data(ReadRequest read, ByteBuffer blocks, int[] checksums) {
    return switch (read.source()) {
      case DataRequest.Leader(boolean wantsFloor) ->
          new DataReply.Data(blocks.clear(), checksums, wantsFloor ? gate.floor() : 0);
      case DataRequest.AnyReplica wanted ->
          gate.refusal(wanted).orElseGet(() -> new DataReply.Data(blocks.clear(), checksums));
    };
  }

  /** True when it is answered with that. */
  private boolean refused(ReadRequest read, long nowNanos) {
    Optional<DataReply> refusal = read.arrival().tooLate(nowNanos).or(() -> refusal(read));
    refusal.ifPresent(reply -> finish(read, reply));
    return refusal.isPresent();
  }

  private Optional<DataReply> refusal(ReadRequest read) {
    return switch (read.source()) {
      case DataRequest.Leader _ -> verdict(read).map(Replies::of);
      case DataRequest.AnyReplica wanted ->
          gate.refusal(wanted)
              .or(() ->
                  verdict(read)
                      .map(_ -> LocalReadGate.referral("this replica does not admit the read")));
    };
  }

  private Optional<CommandReply> verdict(ReadRequest read) {
    return machine.readVerdict(read.address(), read.id().attachment());
  }

  private void queue(ReadRequest read) {
    try {
      shared.io().execute(() -> serve(read, true));
    } catch (RejectedExecutionException e) {
      read.responder()
          .reply(Replies.failed(ErrorCode.OVERLOAD, "too many reads are waiting for the disk"));
    }
  }

  /** Blocks that are known to be bad. */
  int damagedBlocks() {
    return repair.outstanding();
  }

  /** Without it a block whose peers were away would stay bad until somebody reads it again. */
  void repairAgain() {
    if (repair.outstanding() == 0 || !repairsAgain.compareAndSet(false, true)) {
      return;
    }
    try {
      repairs.execute(() -> {
        repairsAgain.set(false);
        try {
          repair.repeat();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
        }
      });
    } catch (RejectedExecutionException e) {
      // As many repairs as can be wait already; the next call asks again.
      repairsAgain.set(false);
    }
  }

  /**
   * For who can't go on while the block is damaged here: an install, or a comparison.
   *
   * @throws RejectedExecutionException when too many wait for it
   */
  void repair(ChunkAddress address, int block, Consumer<BlockRepair.Outcome> done) {
    repairs.execute(() -> {
      try {
        done.accept(repair.repair(address, block));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        done.accept(BlockRepair.Outcome.NOT_NOW);
      }
    });
  }

  private void serve(ReadRequest read, boolean mayRepair) {
    long begin = shared.nanoTime().getAsLong();
    if (mayRepair) {
      shared.metrics().took(Stage.QUEUE, begin - read.arrivedNanos());
    }
    if (refused(read, begin)) {
      return;
    }
    ByteBuffer target = read.target();
    int[] checksums = new int[read.blockCount()];
    Map<Integer, VolumeBlocks.Stored> damaged;
    try {
      damaged = machine.volumeBlocks().read(read.address(), read.firstBlock(), target, checksums);
    } catch (IOException e) {
      String why = String.valueOf(e.getMessage());
      finish(
          read,
          read.isLocal()
              ? LocalReadGate.referral(why)
              : Replies.failed(ErrorCode.UNAVAILABLE, why));
      return;
    }
    shared.metrics().took(Stage.DISK, shared.nanoTime().getAsLong() - begin);
    if (damaged.isEmpty()) {
      finish(read, data(read, target, checksums), begin);
    } else if (read.isLocal()) {
      finish(read, referAndRepair(damaged));
    } else if (mayRepair) {
      repairLater(read, damaged);
    } else {
      finish(read, Replies.failed(ErrorCode.UNAVAILABLE, "a block is damaged again"));
    }
  }

  /** The leader's copy reaches the client sooner than a repair. */
  private DataReply referAndRepair(Map<Integer, VolumeBlocks.Stored> damaged) {
    try {
      repairs.execute(() -> repairAll(damaged.values()));
      return LocalReadGate.referral("a block is damaged here, and will be repaired");
    } catch (RejectedExecutionException e) {
      return LocalReadGate.referral("a block is damaged here, and too many are waiting for repair");
    }
  }

  private void repairAll(Collection<VolumeBlocks.Stored> damaged) {
    try {
      for (VolumeBlocks.Stored block : damaged) {
        if (repair.repair(block.slot(), block.block()).waits()) {
          return;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void repairLater(ReadRequest read, Map<Integer, VolumeBlocks.Stored> damaged) {
    try {
      repairs.execute(() -> repairAndServe(read, damaged));
    } catch (RejectedExecutionException e) {
      finish(
          read,
          Replies.failed(ErrorCode.OVERLOAD, "too many damaged blocks are waiting for repair"));
    }
  }

  private void repairAndServe(ReadRequest read, Map<Integer, VolumeBlocks.Stored> damaged) {
    try {
      for (Map.Entry<Integer, VolumeBlocks.Stored> block : damaged.entrySet()) {
        int i = block.getKey();
        Optional<DataReply> tooLate = read.arrival().tooLate(shared.nanoTime().getAsLong());
        if (tooLate.isPresent()) {
          finish(read, tooLate.get());
          return;
        }
        switch (repair.repair(block.getValue().slot(), block.getValue().block())) {
          case REPAIRED -> {}
          case LOST -> {
            finish(read, Replies.lost(read.address(), read.firstBlock() + i));
            return;
          }
          case UNFOUND, NOT_NOW -> {
            finish(
                read,
                Replies.failed(
                    ErrorCode.UNAVAILABLE,
                    "block "
                        + (read.firstBlock() + i)
                        + " is damaged and is waiting for repair from a peer"));
            return;
          }
        }
      }
      serve(read, false);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      finish(read, Replies.failed(ErrorCode.UNAVAILABLE, "the chunkserver is stopping"));
    }
  }

  private void finish(ReadRequest read, DataReply reply) {
    finish(read, reply, shared.nanoTime().getAsLong());
  }

  private void finish(ReadRequest read, DataReply reply, long beganNanos) {
    long now = shared.nanoTime().getAsLong();
    // A follower's refusal is routine, and the leader's span will have the same id.
    if (!read.isLocal() || reply instanceof DataReply.Data) {
      shared
          .metrics()
          .traces()
          .answered(Work.READ, read.id(), read.arrival(), beganNanos, now, reply);
    }
    long tookNanos = read.arrival().tookNanos(now);
    if (shared.slowLog().isSlow(tookNanos)) {
      shared
          .slowLog()
          .say(
              read.id(),
              read.address().volume(),
              machine.copyset(),
              "read, %s after %d ms, %d ms of it before arrival here"
                  .formatted(
                      Replies.outcome(reply),
                      tookNanos / 1_000_000,
                      read.arrival().waited().toMillis()),
              now);
    }
    read.responder().reply(reply);
  }

  private record ReadRequest(
      DataRequest request, DataRequest.Source source, Arrival arrival, DataResponder responder) {
    boolean isLocal() {
      return source instanceof DataRequest.AnyReplica;
    }

    boolean isShort() {
      return blockCount() <= MOST_BLOCKS_AT_ONCE;
    }

    ByteBuffer target() {
      return responder.buffer(request.operation().length());
    }

    long arrivedNanos() {
      return arrival.atNanos();
    }

    RequestId id() {
      return request.context().id();
    }

    ChunkAddress address() {
      return request.address();
    }

    int firstBlock() {
      return request.operation().offset() / Geometry.BLOCK_BYTES;
    }

    int blockCount() {
      return request.operation().length() / Geometry.BLOCK_BYTES;
    }
  }
}
