package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;

/** An encrypted migratable volume that a {@link Release} creates, and attaches to two hosts. */
final class ReleasedMigratableVolume {
  private static final String NAME = "machine";

  private final TestPlayground playground;

  ReleasedMigratableVolume(TestPlayground playground, Path old) throws Exception {
    this.playground = playground;
    playground
        .kurveOf(
            old, "volume", "create", NAME, "--size=16MiB", "--migratable", "--master-key=default")
        .ok();
    for (String host : List.of("host-1", "host-2")) {
      playground.kurveOf(old, "volume", "attach", NAME, "--host", host).ok();
    }
  }

  /** The hosts write alternate sectors, and so contend for each encrypted block. */
  void writeOnBothHosts() throws Exception {
    LiveMigrationIT.alternateSectors(device("host-1"), device("host-2"), "--do_verify=0");
  }

  /** Each host reads the sectors of the other. */
  void assertCompleteOnBothHosts() throws Exception {
    assertThat(playground.kurve("volume", "info", NAME).ok().out()).contains("(migratable)");
    LiveMigrationIT.alternateSectors(device("host-2"), device("host-1"), "--verify_only=1");
  }

  /** Attaches the volume, unless the host still has it. */
  private String device(String host) throws Exception {
    return playground.json("volume", "attach", NAME, "--host", host).get("device").asText();
  }
}
