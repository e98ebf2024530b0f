package io.kurve.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.testkit.log.Conditions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

final class CleanUpTest {
  @Test
  void whatIsBeingMadeWhenTheEndComesIsTakenAwayFirst() throws Exception {
    List<String> undone = new CopyOnWriteArrayList<>();
    CleanUp cleanUp = new CleanUp(undone::add);
    cleanUp.add("deleting", () -> undone.add("volume"));
    Thread end = new Thread(cleanUp::interrupted);

    var _ =
        cleanUp.make(
            () -> {
              end.start();
              Conditions.await(
                  "the end waits, or is through",
                  Duration.ofSeconds(10),
                  () -> !end.isAlive() || end.getState() == Thread.State.WAITING);
              return "attachment";
            },
            "detaching",
            undone::add);

    end.join();
    assertThat(undone).containsExactly("attachment", "volume");
  }
}
