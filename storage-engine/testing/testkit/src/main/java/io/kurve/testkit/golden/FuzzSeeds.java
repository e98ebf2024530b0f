package io.kurve.testkit.golden;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/** Valid inputs of a decoder, from which {@code build/fuzz} starts. */
public final class FuzzSeeds {
  private static final int MAX_CHANGED_BYTES = 128;

  private final List<byte[]> seeds;

  public FuzzSeeds(List<byte[]> seeds) {
    this.seeds = List.copyOf(seeds);
  }

  public void writeTo(Path corpus) throws IOException {
    for (int number = 0; number < seeds.size(); number++) {
      Files.write(corpus.resolve("seed-" + number), seeds.get(number));
    }
  }

  /** Gives the target each seed, and copies that are cut or changed at each of its first bytes. */
  public void mutate(Consumer<byte[]> target) {
    for (byte[] seed : seeds) {
      target.accept(seed.clone());
      for (int position = 0; position < Math.min(seed.length, MAX_CHANGED_BYTES); position++) {
        target.accept(Arrays.copyOf(seed, position));
        for (int value : new int[] {0x00, 0x7f, 0xff}) {
          byte[] changed = seed.clone();
          changed[position] = (byte) value;
          target.accept(changed);
        }
      }
    }
  }
}
