package io.kurve.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the independent steps of a garbage collection. The steps come in the same order every day,
 * so a step that always fails must not keep the later ones from running.
 */
public final class CollectionSteps {
  private final List<String> warnings = new ArrayList<>();
  private @Nullable KurveException firstFailure;

  /**
   * @param step returns its warnings
   * @throws KurveException UNAVAILABLE at once, because each further step would wait for the store
   */
  public CollectionSteps run(Supplier<List<String>> step) {
    try {
      warnings.addAll(step.get());
    } catch (KurveException failure) {
      if (failure.code() == ErrorCode.UNAVAILABLE) {
        throw failure;
      }
      if (firstFailure == null) {
        firstFailure = failure;
      }
    }
    return this;
  }

  /** Returns the warnings of all steps, or throws the failure of the first step that failed. */
  public List<String> finish() {
    if (firstFailure != null) {
      throw firstFailure;
    }
    return List.copyOf(warnings);
  }
}
