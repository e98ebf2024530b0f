package io.kurve.blockdev.keeper;

import io.kurve.core.failure.KurveException;
import io.kurve.linux.posix.Posix;
import io.kurve.linux.posix.PosixException;
import io.kurve.linux.posix.PosixSockets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A keeper's socket with all its connections. No message is ever between the kernel and the keeper:
 * who has called {@link #readAll} knows all that was sent before, also by a process that is dead
 * and whose connection was never accepted. Used by one thread at a time, but for {@link
 * #awaitArrival}.
 */
final class KeeperSocket {
  private static final Logger LOG = LoggerFactory.getLogger(KeeperSocket.class);

  /**
   * @param pid of the process at the other end
   */
  record Connection(KeeperChannel channel, long pid) {}

  interface Reader {
    /**
     * @throws KurveException when the connection is to end
     */
    void heard(Connection from, KeeperChannel.Received received);

    /** Nothing more comes of it; the reader closes it. */
    void ended(Connection connection);
  }

  private final Posix posix;
  private final int listener;
  private final int watcher;

  /** The oldest first: a host that has connected again says later things. */
  private final List<Connection> connections = new ArrayList<>();

  KeeperSocket(Posix posix, int listener) throws PosixException {
    this.posix = posix;
    this.listener = listener;
    PosixSockets sockets = new PosixSockets();
    this.watcher = sockets.watcher();
    sockets.watch(watcher, listener);
  }

  /** May come back without one. */
  void awaitArrival() throws PosixException {
    var unused = posix.awaitReadable(watcher, -1);
  }

  /**
   * Does not wait.
   *
   * @throws PosixException when a connection can't be accepted: nothing is read then
   */
  void readAll(Reader reader) throws PosixException {
    while (posix.awaitReadable(listener, 0)) {
      accept();
    }
    for (Iterator<Connection> each = connections.iterator(); each.hasNext(); ) {
      Connection connection = each.next();
      if (!read(connection, reader)) {
        each.remove();
        reader.ended(connection);
      }
    }
  }

  private void accept() throws PosixException {
    KeeperChannel channel = KeeperChannel.accept(listener);
    try {
      channel.beWatchedBy(watcher);
      connections.add(new Connection(channel, channel.peer().pid()));
    } catch (PosixException e) {
      channel.close();
      throw e;
    }
  }

  /** Whether more may come. */
  private static boolean read(Connection connection, Reader reader) {
    try {
      while (connection.channel().hasArrived()) {
        Optional<KeeperChannel.Received> next = connection.channel().receiveEvenOfTheDead();
        if (next.isEmpty()) {
          return false;
        }
        reader.heard(connection, next.get());
      }
      return true;
    } catch (PosixException | KurveException e) {
      LOG.warn("the connection of process {} broke: {}", connection.pid(), e.getMessage());
      return false;
    }
  }
}
