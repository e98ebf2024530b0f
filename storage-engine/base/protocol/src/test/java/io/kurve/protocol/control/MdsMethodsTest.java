package io.kurve.protocol.control;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.MetadataService.AccessMode;
import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The table, the Java interfaces and the leader check agree. */
class MdsMethodsTest {
  private final List<String> served = new ArrayList<>();
  private final Map<String, Precondition> preconditions = new HashMap<>();
  private final MdsServices guarded =
      MdsMethods.guard(
          new MdsMethods.Guard() {
            @Override
            public <T> CompletionStage<T> serve(
                String operation,
                Precondition precondition,
                Function<MdsServices, CompletionStage<T>> call) {
              served.add(operation);
              preconditions.put(operation, precondition);
              return new CompletableFuture<>();
            }
          });

  @Test
  void everyMethodOfEveryServicePassesTheGuardUnderANameOfItsOwn() throws Exception {
    callEveryMethod();

    assertThat(MdsMethods.operations()).doesNotHaveDuplicates().hasSameElementsAs(served);
  }

  @Test
  void onlyTheseMethodsAreServedBeforeTheMdsIsReady() throws Exception {
    callEveryMethod();
    preconditions.values().removeIf(Precondition.READY::equals);

    assertThat(preconditions)
        .containsExactlyInAnyOrderEntriesOf(
            Map.ofEntries(
                entry("status", Precondition.LEADER),
                entry("disks", Precondition.LEADER),
                entry("copysets", Precondition.LEADER),
                entry("leader", Precondition.LEADER),
                entry("format", Precondition.LEADER),
                entry("recover", Precondition.LEADER),
                entry("scrubStatus", Precondition.LEADER),
                entry("reportHost", Precondition.LEADER),
                entry("fileSystemNotices", Precondition.LEADER),
                entry("register", Precondition.REPORT),
                entry("heartbeat", Precondition.REPORT),
                entry("placements", Precondition.CURRENT_METADATA),
                entry("removeDisk", Precondition.CURRENT_METADATA),
                entry("recoverCopysets", Precondition.CURRENT_METADATA)));
  }

  @Test
  void aDefaultMethodPassesTheGuardOnce() {
    var _ = guarded.metadata().open("v", "h", "r", AccessMode.EXCLUSIVE);

    assertThat(served).containsExactly("open");
  }

  @Test
  void theMethodsOfObjectAreNoCalls() {
    assertThat(guarded.volumes().toString()).contains("VolumeAdmin");
    assertThat(new HashSet<>(List.of(guarded.volumes(), guarded.volumes(), guarded.metadata())))
        .hasSize(2);
    assertThat(served).isEmpty();
  }

  private void callEveryMethod() throws ReflectiveOperationException {
    for (RecordComponent service : MdsServices.class.getRecordComponents()) {
      for (Method method : service.getType().getMethods()) {

        Object[] defaults =
            Stream.of(method.getParameterTypes())
                .map(type -> Array.get(Array.newInstance(type, 1), 0))
                .toArray();
        var _ = method.invoke(service.getAccessor().invoke(guarded), defaults);
      }
    }
  }
}
