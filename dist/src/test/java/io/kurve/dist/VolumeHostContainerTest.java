package io.kurve.dist;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The JVM that the image's launcher starts for a volume host. MaxRAM stands in for a limit. */
final class VolumeHostContainerTest {
  @ParameterizedTest
  @CsvSource({
    "-XX:MaxRAM=640m, 160",
    "-XX:MaxRAM=2g, 512",
    "-XX:MaxRAM=64g, 1024",
    "-XX:MaxRAM=8g -Xmx2g, 2048"
  })
  void heapAndDirectMemoryFollowTheMemoryLimit(String flags, long heapMib) throws Exception {
    ProcessBuilder builder = new ProcessBuilder("src/image/kurve", "volume-host");
    builder.environment().put("KURVE_JAVA_FLAGS", flags + " -XX:+PrintCommandLineFlags -version");
    builder
        .environment()
        .put("PATH", System.getProperty("java.home") + "/bin:" + System.getenv("PATH"));
    Process process = builder.redirectErrorStream(true).start();

    String output = new String(process.getInputStream().readAllBytes(), UTF_8);

    assertThat(process.waitFor()).as(output).isZero();
    assertThat(output)
        .contains("-XX:MaxHeapSize=" + (heapMib << 20) + " ")
        .doesNotContain("MaxDirectMemorySize");
  }
}
