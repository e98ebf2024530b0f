package io.kurve.consensus.jraft;

import io.kurve.consensus.RaftTransport;
import io.kurve.consensus.RaftTransport.Answer;
import io.kurve.consensus.RaftTransport.Receiver;
import io.kurve.consensus.RaftTransport.Responder;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The heartbeats of all groups to one peer as one message. With a hundred groups, a message for
 * each and its answer are most of what an idle chunkserver does.
 *
 * <pre>
 *  request: i32 count | count x ( i64 copyset | i64 generation | i32 length | AppendEntriesRequest )
 *  reply:   u8 {@value #TOGETHER} | count x ( i32 length | reply as a single one gets it )
 * </pre>
 *
 * What comes within {@link #GATHERED} of the first goes with it, and {@link AlignedTimers} has them
 * come together. The time that one waits here shortens its lease and prolongs none: the lease
 * counts from before.
 *
 * <p>Nobody waits for another group: whoever can't be answered at once, because a new term has to
 * be written first, gets length 0, and is sent again alone. So is everything when the peer is of a
 * version that does not know this message.
 */
final class SharedHeartbeats {
  static final int KIND = 6;

  private static final byte TOGETHER = 2;
  static final Duration GATHERED = Duration.ofMillis(10);

  /** Each is some hundred bytes. */
  private static final int MOST = 1000;

  private final RaftTransport transport;
  private final Executor later;
  private final ReentrantLock lock = new ReentrantLock();
  private final Map<ReplicaId, List<Heartbeat>> gathering = new HashMap<>();

  /**
   * @param later runs what it gets after {@link #GATHERED}, however busy the disk is
   */
  SharedHeartbeats(RaftTransport transport, Executor later) {
    this.transport = transport;
    this.later = later;
  }

  record Heartbeat(CopysetKey copyset, ByteBuffer request, Duration deadline, Answer answer) {}

  // ---- the leader's side

  void send(ReplicaId target, Heartbeat heartbeat) {
    List<Heartbeat> full = null;
    lock.lock();
    try {
      List<Heartbeat> batch = gathering.get(target);
      if (batch == null) {
        batch = new ArrayList<>();
        gathering.put(target, batch);
        later.execute(() -> flush(target));
      }
      batch.add(heartbeat);
      if (batch.size() >= MOST) {
        full = new ArrayList<>(batch);
        batch.clear();
      }
    } finally {
      lock.unlock();
    }
    if (full != null) {
      together(target, full);
    }
  }

  private void flush(ReplicaId target) {
    List<Heartbeat> batch;
    lock.lock();
    try {
      batch = gathering.remove(target);
    } finally {
      lock.unlock();
    }
    if (batch != null && batch.size() > 1) {
      together(target, batch);
    } else if (batch != null) {
      batch.forEach(heartbeat -> alone(target, heartbeat));
    }
  }

  private void alone(ReplicaId target, Heartbeat heartbeat) {
    transport.send(
        target,
        heartbeat.copyset(),
        MessageKind.APPEND_ENTRIES.number(),
        List.of(heartbeat.request().duplicate()),
        heartbeat.deadline(),
        heartbeat.answer());
  }

  private void together(ReplicaId target, List<Heartbeat> batch) {
    Heartbeat first = batch.getFirst();
    transport.send(
        target,
        first.copyset(),
        KIND,
        List.of(encode(batch)),
        first.deadline(),
        new Answer() {
          @Override
          public void reply(ByteBuffer reply) {
            List<Optional<ByteBuffer>> replies = decode(reply, batch.size());
            for (int i = 0; i < batch.size(); i++) {
              Heartbeat heartbeat = batch.get(i);
              replies
                  .get(i)
                  .ifPresentOrElse(heartbeat.answer()::reply, () -> alone(target, heartbeat));
            }
          }

          @Override
          public void failed(String why) {
            batch.forEach(heartbeat -> heartbeat.answer().failed(why));
          }
        });
  }

  static ByteBuffer encode(List<Heartbeat> batch) {
    int bytes = batch.stream().mapToInt(one -> 20 + one.request().remaining()).sum();
    ByteBuffer message = ByteBuffer.allocate(4 + bytes).putInt(batch.size());
    for (Heartbeat one : batch) {
      message
          .putLong(one.copyset().id().value())
          .putLong(one.copyset().generation().value())
          .putInt(one.request().remaining())
          .put(one.request().duplicate());
    }
    return message.flip();
  }

  /** Decodes {@code count} replies. A reply is empty if its heartbeat has to be sent alone. */
  private static List<Optional<ByteBuffer>> decode(ByteBuffer reply, int count) {
    List<Optional<ByteBuffer>> replies = new ArrayList<>(count);
    ByteBuffer left = reply.slice();
    boolean together = left.hasRemaining() && left.get() == TOGETHER;
    try {
      for (int i = 0; i < count; i++) {
        ByteBuffer one = together ? part(left) : ByteBuffer.allocate(0);
        replies.add(one.hasRemaining() ? Optional.of(one) : Optional.empty());
      }
    } catch (BufferUnderflowException garbled) {
      while (replies.size() < count) {
        replies.add(Optional.empty());
      }
    }
    return replies;
  }

  private static ByteBuffer part(ByteBuffer message) {
    int length = message.getInt();
    if (length < 0 || length > message.remaining()) {
      throw new BufferUnderflowException();
    }
    ByteBuffer part = message.slice(message.position(), length);
    message.position(message.position() + length);
    return part;
  }

  // ---- the follower's side

  /**
   * Hands each to its replica as if it had come alone.
   *
   * @return false when it is garbled: then nobody was answered
   */
  static boolean received(
      ReplicaId sender, ByteBuffer request, Receiver replicas, Responder responder) {
    List<ByteBuffer> replies = new ArrayList<>();
    ByteBuffer left = request.slice();
    try {
      int count = left.getInt();
      for (int i = 0; i < count; i++) {
        CopysetKey copyset =
            new CopysetKey(new CopysetId(left.getLong()), new CopysetGeneration(left.getLong()));
        AtOnce answer = new AtOnce();
        replicas.received(sender, copyset, MessageKind.APPEND_ENTRIES.number(), part(left), answer);
        replies.add(answer.taken());
      }
    } catch (BufferUnderflowException | IllegalArgumentException garbled) {
      return false;
    }
    int bytes = replies.stream().mapToInt(one -> 4 + one.remaining()).sum();
    ByteBuffer reply = ByteBuffer.allocate(1 + bytes).put(TOGETHER);
    replies.forEach(one -> reply.putInt(one.remaining()).put(one));
    responder.reply(reply.flip());
    return true;
  }

  /** Has the reply if it came before it was taken; a later one is dropped. */
  private static final class AtOnce implements Responder {
    private static final ByteBuffer NONE = ByteBuffer.allocate(0);

    private final AtomicReference<@Nullable ByteBuffer> reply = new AtomicReference<>();

    @Override
    public void reply(ByteBuffer answer) {
      boolean _ = reply.compareAndSet(null, answer);
    }

    ByteBuffer taken() {
      ByteBuffer there = reply.getAndSet(NONE);
      return there == null ? NONE : there;
    }
  }
}
