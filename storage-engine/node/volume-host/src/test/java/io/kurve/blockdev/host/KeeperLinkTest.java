package io.kurve.blockdev.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.blockdev.keeper.KeeperChannel;
import io.kurve.blockdev.keeper.KeeperMessage;
import io.kurve.linux.posix.DescriptorOwner;
import io.kurve.linux.posix.Posix;
import io.kurve.linux.posix.PosixSockets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeeperLinkTest {
  @Test
  void aHostThatIsHandingOverDoesNotTellTheNextKeeperThatItServes(@TempDir Path folder)
      throws Exception {
    PosixSockets sockets = new PosixSockets();
    Path path = folder.resolve("socket");
    int listener = sockets.listen(path.toString());
    try {
      KeeperLink link = KeeperLink.connect(path, new DescriptorOwner(new Posix()));
      link.serve(() -> {}, () -> {});
      try (KeeperChannel first = KeeperChannel.accept(listener)) {
        assertThat(first.receive().orElseThrow().message()).isEqualTo(new KeeperMessage.Serving());
        first.send(new KeeperMessage.HandOver());
      }

      try (KeeperChannel second = KeeperChannel.accept(listener)) {
        link.askForSuccessor();
        assertThat(second.receive().orElseThrow().message()).isEqualTo(new KeeperMessage.Replace());
      }
    } finally {
      new Posix().close(listener);
      // Else it would look for a keeper for ever.
      Thread.getAllStackTraces().keySet().stream()
          .filter(thread -> thread.getName().equals("keeper"))
          .forEach(Thread::interrupt);
    }
  }
}
