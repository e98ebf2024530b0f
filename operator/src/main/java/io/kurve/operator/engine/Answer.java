package io.kurve.operator.engine;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** What a server said, or why it did not: for a pass that is something to report, not its end. */
public record Answer<T>(Optional<T> value, Optional<KurveException> failure) {

  public static <T> Answer<T> of(CompletionStage<T> call) {
    try {
      return new Answer<>(Optional.of(Stages.await(call)), Optional.empty());
    } catch (KurveException e) {
      return new Answer<>(Optional.empty(), Optional.of(e));
    }
  }

  public static Optional<KurveException> failureOf(CompletionStage<Void> call) {
    return of(call.thenApply(_ -> true)).failure();
  }

  /** Whether the server is of a release that does not know the call. */
  public boolean isUnsupported() {
    return failure.filter(one -> one.code() == ErrorCode.UNSUPPORTED).isPresent();
  }

  /** A server that does not know the call has none of what it lists. */
  public static <T> Optional<List<T>> orNoneIfUnsupported(Answer<List<T>> answer) {
    return answer.isUnsupported() ? Optional.of(List.of()) : answer.value();
  }

  /** Cause and cure; empty when it answered. */
  public String trouble() {
    return failure.map(KurveException::oneLine).orElse("");
  }
}
