package io.kurve.blockdev.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.metadata.HostAndPort;
import io.kurve.fsclient.CacheLimits;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class VolumeHostArgumentsTest {
  private static final String[] GOOD = {
    "--mds", "127.0.0.1:1,127.0.0.1:2",
    "--cluster-id", "00000000-0000-0000-0000-000000000001",
    "--key-file", "/k",
    "--host", "h1",
    "--run-dir", "/r",
    "--socket", "/s",
    "--metrics", "127.0.0.1:0",
    "--ready-file", "/ready"
  };

  @Test
  void readsAllOfIt() {
    VolumeHostArguments arguments = VolumeHostArguments.parse(GOOD);

    assertThat(arguments.mds())
        .containsExactly(new HostAndPort("127.0.0.1", 1), new HostAndPort("127.0.0.1", 2));
    assertThat(arguments.host()).isEqualTo("h1");
    assertThat(arguments.places())
        .isEqualTo(
            new VolumeHostArguments.Places(
                Path.of("/r"), Path.of("/s"), Path.of("/dev/kurve"), Optional.empty()));
  }

  @Test
  void dashesAreOptionalAndTheLastValueWins() {
    String[] more = Arrays.copyOf(GOOD, GOOD.length + 2);
    more[GOOD.length] = "host";
    more[GOOD.length + 1] = "h2";

    assertThat(VolumeHostArguments.parse(more).host()).isEqualTo("h2");
  }

  @Test
  void clientThreadsFollowTheCoresUnlessTheyAreSet() {
    assertThat(VolumeHostArguments.parse(GOOD).clientThreads())
        .isEqualTo(Math.min(Runtime.getRuntime().availableProcessors(), 8));
    String[] more = Arrays.copyOf(GOOD, GOOD.length + 2);
    more[GOOD.length] = "--client-threads";
    more[GOOD.length + 1] = "13";
    assertThat(VolumeHostArguments.parse(more).clientThreads()).isEqualTo(13);
    more[GOOD.length + 1] = "0";
    assertThatThrownBy(() -> VolumeHostArguments.parse(more))
        .hasMessageContaining("--client-threads");
  }

  @Test
  void theHelpNamesEveryOption() {
    for (int i = 0; i < GOOD.length; i += 2) {
      assertThat(VolumeHostArguments.SYNTAX.help()).contains("  " + GOOD[i] + " ");
    }
  }

  @Test
  void tellsAllThatIsWrongAtOnce() {
    assertThatThrownBy(() -> VolumeHostArguments.parse("--colour", "red", "--host"))
        .hasMessageContaining("unknown option '--colour'")
        .hasMessageContaining("--host has no value")
        .hasMessageContaining("--mds is missing");
    String[] bad = GOOD.clone();
    bad[1] = "nowhere";
    assertThatThrownBy(() -> VolumeHostArguments.parse(bad))
        .hasMessageContaining("'nowhere' is not host:port");
  }

  @Test
  void aFixedMarginReplacesOnlyTheDefaultPercentage() {
    assertThat(cacheLimits()).isEqualTo(CacheLimits.DEFAULT);
    assertThat(cacheLimits("--cache-free-size", "1KiB"))
        .isEqualTo(new CacheLimits(10L << 30, 0, 1024));
    assertThat(cacheLimits("--cache-free-size", "1KiB", "--cache-free-percent", "5"))
        .isEqualTo(new CacheLimits(10L << 30, 5, 1024));
  }

  private static CacheLimits cacheLimits(String... options) {
    return VolumeHostArguments.parse(
            Stream.concat(Stream.of(GOOD), Stream.of(options)).toArray(String[]::new))
        .cache()
        .limits();
  }

  @Test
  void underASupervisorTheHostSyncsOnlyWhenAsked() {
    String supervised = String.join(" ", GOOD) + " --keeper /fd --restarted-by supervisor";

    assertThat(VolumeHostArguments.parse(GOOD).syncsVolumes()).isTrue();
    assertThat(Stream.of(supervised, supervised + " --sync-volumes"))
        .map(line -> VolumeHostArguments.parse(line.split(" ", -1)).syncsVolumes())
        .containsExactly(false, true);
  }
}
