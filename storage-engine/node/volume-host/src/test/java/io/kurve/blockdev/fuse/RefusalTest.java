package io.kurve.blockdev.fuse;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class RefusalTest {
  @Test
  void rule22NoRequestIsRefusedBeforeTheHostHasHeardOfIt() throws Exception {
    AtomicBoolean told = new AtomicBoolean();
    AtomicBoolean refusedTooEarly = new AtomicBoolean();
    AtomicReference<Refusal> refusal = new AtomicReference<>();
    Thread second =
        new Thread(() -> {
          refusal.get().refuse("fenced too");
          refusedTooEarly.set(!told.get());
        });
    refusal.set(
        new Refusal(why -> {
          assertThat(refusal.get().isFinal()).isFalse();
          second.start();
          while (second.getState() != Thread.State.WAITING && second.isAlive()) {
            Thread.onSpinWait();
          }
          told.set(true);
        }));

    refusal.get().refuse("fenced");
    second.join();

    assertThat(refusedTooEarly).isFalse();
    assertThat(refusal.get().isFinal()).isTrue();
  }

  @Test
  void theFirstReasonIsTold() {
    List<String> told = new ArrayList<>();
    Refusal refusal = new Refusal(told::add);

    refusal.refuse("fenced");
    refusal.refuse("detached by force");

    assertThat(told).containsExactly("fenced");
  }
}
