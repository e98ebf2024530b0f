package io.kurve.blockdev.keeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.linux.posix.Posix;
import io.kurve.linux.posix.PosixException;
import io.kurve.linux.posix.PosixSockets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeeperChannelTest {
  @Test
  void whatAHostHasSentArrivesThoughItDiedWithAnAnswerUnread(@TempDir Path folder)
      throws PosixException {
    PosixSockets sockets = new PosixSockets();
    Path path = folder.resolve("socket");
    int listener = sockets.listen(path.toString());
    KeeperChannel host = KeeperChannel.connect(path);
    host.send(new KeeperMessage.Serving());
    try (KeeperChannel keeper = KeeperChannel.accept(listener)) {
      keeper.send(new KeeperMessage.Done());
      host.close();

      assertThat(keeper.receiveEvenOfTheDead().map(KeeperChannel.Received::message))
          .contains(new KeeperMessage.Serving());
      assertThat(keeper.receiveEvenOfTheDead()).isEmpty();
    } finally {
      new Posix().close(listener);
    }
  }
}
