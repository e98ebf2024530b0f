package io.kurve.blockdev.keeper;

import io.kurve.core.failure.Errno;
import io.kurve.linux.posix.Posix;
import io.kurve.linux.posix.PosixException;
import io.kurve.linux.posix.PosixSockets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/** One end of a connection between a keeper and a volume host, or an operator. */
public final class KeeperChannel implements AutoCloseable {
  private static final Duration READS_WITHIN = Duration.ofSeconds(5);
  private static final Duration PAUSE = Duration.ofMillis(1);

  private final Posix posix = new Posix();
  private final PosixSockets sockets;
  private final int socket;
  private final AtomicBoolean ended = new AtomicBoolean();

  private KeeperChannel(PosixSockets sockets, int socket) {
    this.sockets = sockets;
    this.socket = socket;
  }

  public static KeeperChannel connect(Path path) throws PosixException {
    PosixSockets sockets = new PosixSockets();
    return new KeeperChannel(sockets, sockets.connect(path.toString()));
  }

  /** Waits for the next one. */
  public static KeeperChannel accept(int listener) throws PosixException {
    PosixSockets sockets = new PosixSockets();
    return new KeeperChannel(sockets, sockets.accept(listener));
  }

  /**
   * @param descriptors the receiver's own
   */
  public record Received(KeeperMessage message, List<Integer> descriptors) {}

  /** Waits for the next; empty when the other end, or this one, has ended. */
  public Optional<Received> receive() throws PosixException {
    return sockets
        .receive(socket)
        .map(message -> new Received(KeeperCodec.decode(message.bytes()), message.descriptors()));
  }

  /**
   * As {@link #receive}, but also what was sent by one that has died with answers unread: the
   * kernel tells of that first, and once.
   */
  Optional<Received> receiveEvenOfTheDead() throws PosixException {
    try {
      return receive();
    } catch (PosixException e) {
      if (!e.is(Errno.ECONNRESET)) {
        throw e;
      }
      return receive();
    }
  }

  /** See {@link PosixSockets#watch}. */
  void beWatchedBy(int watcher) throws PosixException {
    sockets.watch(watcher, socket);
  }

  /** Whether receiving would not wait. */
  boolean hasArrived() throws PosixException {
    return posix.awaitReadable(socket, 0);
  }

  public void send(KeeperMessage message, Integer... descriptors) throws PosixException {
    sockets.send(socket, KeeperCodec.encode(message), List.of(descriptors));
  }

  /** As {@link #send}, but waits while the other end reads more slowly than this one writes. */
  public void sendWaiting(KeeperMessage message, Integer... descriptors) throws PosixException {
    long begin = System.nanoTime();
    while (true) {
      try {
        send(message, descriptors);
        return;
      } catch (PosixException e) {
        if (!e.is(Errno.EAGAIN) || System.nanoTime() - begin > READS_WITHIN.toNanos()) {
          throw e;
        }
        LockSupport.parkNanos(PAUSE.toNanos());
      }
    }
  }

  public PosixSockets.Peer peer() throws PosixException {
    return sockets.peer(socket);
  }

  /** Both ends see the end; who receives here comes back, and closes. */
  public void end() throws PosixException {
    if (ended.compareAndSet(false, true)) {
      sockets.shutDown(socket);
    }
  }

  /** By whoever receives, and nobody else uses it any more. */
  @Override
  public void close() throws PosixException {
    posix.close(socket);
  }
}
