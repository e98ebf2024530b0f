package io.kurve.dist;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Each test starts a JVM that allocates 400 MiB, of which 4 MiB are live at a time. */
final class HeapCollectorTest {
  private record Outcome(long heapMebibytes, long collectionsAtRest) {}

  @Test
  void theHeapStaysNearItsLiveSizeAndAnIdleHeapIsNotCollected() throws Exception {
    Outcome outcome = allocate("checked");

    assertThat(outcome.heapMebibytes()).isLessThan(80);
    assertThat(outcome.collectionsAtRest()).isZero();
  }

  /** If this test fails with a new JDK, {@link HeapCollector} may no longer be needed. */
  @Test
  void byItselfTheSerialCollectorKeepsTheGarbage() throws Exception {
    assertThat(allocate("unchecked").heapMebibytes()).isGreaterThan(120);
  }

  private static Outcome allocate(String mode) throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-Xms32m",
                "-Xmx1g",
                "-cp",
                System.getProperty("java.class.path"),
                Allocator.class.getName(),
                mode)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).isZero();
    String[] words = output.strip().split(" ", -1);
    return new Outcome(Long.parseLong(words[0]), Long.parseLong(words[1]));
  }

  static final class Allocator {
    private Allocator() {}

    public static void main(String[] arguments) {
      Optional<HeapCollector> collector =
          HeapCollector.ofThisProcess().filter(_ -> arguments[0].equals("checked"));
      Deque<byte[]> live = new ArrayDeque<>();
      for (int count = 0; count < 400; count++) {
        live.addLast(new byte[1 << 20]);
        if (live.size() > 4) {
          live.removeFirst();
        }
        collector.ifPresent(HeapCollector::check);
      }
      long before = collections();
      collector.ifPresent(HeapCollector::check);
      System.out.println(
          (Runtime.getRuntime().totalMemory() >> 20) + " " + (collections() - before));
    }

    private static long collections() {
      return ManagementFactory.getGarbageCollectorMXBeans().stream()
          .filter(bean -> bean.getName().equals("MarkSweepCompact"))
          .findAny()
          .orElseThrow()
          .getCollectionCount();
    }
  }
}
