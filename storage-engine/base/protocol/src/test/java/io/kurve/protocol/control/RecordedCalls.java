package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The far end of the wire: notes each call's name and arguments, and gives a prepared answer. */
final class RecordedCalls {
  final List<List<Object>> calls = new CopyOnWriteArrayList<>();
  volatile @Nullable Object answer;

  <S> S service(Class<S> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              List<Object> call = new ArrayList<>(List.of(method.getName()));
              call.addAll(arguments == null ? List.of() : List.of(arguments));
              calls.add(call);
              return CompletableFuture.completedStage(answer);
            }));
  }

  /**
   * @param received the method's name and arguments
   */
  void assertCall(@Nullable Object prepared, Supplier<CompletionStage<?>> call, Object... received)
      throws Exception {
    answer = prepared;
    calls.clear();
    assertThat((Object) ControlFixture.get(call.get())).isEqualTo(prepared);
    assertThat(calls).containsExactly(List.of(received));
  }
}
