package io.kurve.objectstore;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.kurve.core.failure.Stages;
import io.kurve.core.object.Bucket;
import io.kurve.testkit.object.S3TestServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A backup's parallel uploads, to a server that reads 200 KB/s from all connections together. */
@Tag("long")
final class SlowUplinkTest {
  private static final int BYTES_PER_TICK = 10_000;

  @Test
  @Timeout(300)
  void noUploadTimesOutOrIsRepeated() throws IOException {
    Semaphore link = new Semaphore(0, true);
    AtomicInteger requests = new AtomicInteger();
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(Thread.ofPlatform().daemon()::start);
    server.createContext(
        "/",
        exchange -> {
          requests.incrementAndGet();
          while (exchange.getRequestBody().readNBytes(BYTES_PER_TICK).length > 0) {
            link.acquireUninterruptibly();
          }
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    server.start();
    try (ScheduledExecutorService ticks = Executors.newSingleThreadScheduledExecutor();
        S3ObjectStore store =
            new S3ObjectStore(
                Bucket.parse("http://127.0.0.1:" + server.getAddress().getPort() + "/data"),
                S3TestServer.KEYS)) {
      var _ = ticks.scheduleAtFixedRate(link::release, 0, 50, TimeUnit.MILLISECONDS);
      IntStream.range(0, 16)
          .mapToObj(range -> store.put("range-" + range, ByteBuffer.allocate(1 << 20)))
          .toList()
          .forEach(Stages::await);
    } finally {
      server.stop(0);
    }
    assertThat(requests).hasValue(16);
  }
}
