package io.kurve.fsclient.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class PageVersionsTest {
  @Test
  void behavesLikeAMapWhileItGrowsAndShrinks() {
    PageVersions table = new PageVersions();
    Map<Long, Long> model = new HashMap<>();
    Random random = new Random(1);
    for (int step = 0; step < 200_000; step++) {
      long inode = 1 + random.nextLong(5000);
      boolean growing = step / 50_000 % 2 == 0;
      if (random.nextInt(100) < (growing ? 80 : 2)) {
        table.put(inode, step);
        model.put(inode, (long) step);
      } else {
        assertThat(table.remove(inode))
            .isEqualTo(Objects.requireNonNullElse(model.remove(inode), FileState.NO_VERSION));
      }
    }
  }
}
