package io.kurve.protocol.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.protocol.frame.EventLoops;
import io.kurve.protocol.frame.Frame;
import io.kurve.protocol.frame.FrameType;
import io.netty.channel.ChannelException;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

public final class LinkTest {
  /** Fails as a socket does when the process has no free file descriptor. */
  public static final class UnavailableSocket extends NioSocketChannel {
    public UnavailableSocket() {
      super(refuse());
    }

    private static SocketChannel refuse() {
      throw new ChannelException("Too many open files");
    }
  }

  private record Failure(ErrorCode code, String why, boolean sent, Thread thread) {}

  @Test
  void aRequestFailsOnTheEventLoopIfNoSocketCanBeCreated(@TempDir Path folder) throws Exception {
    CompletableFuture<Failure> result = new CompletableFuture<>();
    Ask.Answer answer =
        new Ask.Answer() {
          @Override
          public void answered(Frame frame) {
            result.completeExceptionally(new AssertionError("the request was answered"));
          }

          @Override
          public void failed(ErrorCode code, String why, boolean sent) {
            result.complete(new Failure(code, why, sent, Thread.currentThread()));
          }
        };
    try (DataPlane plane = new DataPlane(folder);
        EventLoops loops = EventLoops.start("link-test", 1)) {
      Link link =
          new Link(
              new Link.Target(DataPlane.ANY_PORT, Optional.of(DataPlane.STORE), Link.Lane.DATA),
              plane.client(),
              DataClientConfig.defaults(),
              plane.metrics,
              new StoreGenerations.Highest(),
              new EventLoops(loops.group(), loops.serverChannel(), UnavailableSocket.class));
      long deadline = System.nanoTime() + Duration.ofMinutes(1).toNanos();

      link.ask(new Ask(FrameType.PING, new byte[0], List.of(), deadline, answer));

      Failure failure = result.get(10, TimeUnit.SECONDS);
      assertThat(loops.group().next().inEventLoop(failure.thread())).isTrue();
      assertThat(failure.code()).isEqualTo(ErrorCode.UNAVAILABLE);
      assertThat(failure.sent()).isFalse();
      assertThat(failure.why()).contains("Too many open files");
    }
  }
}
