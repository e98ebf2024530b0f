package io.kurve.csi.controller;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** For reads of objects that may not exist. */
final class Lookups {

  private Lookups() {}

  /** Empty if the MDS answers NOT_FOUND. */
  static <T> Optional<T> find(CompletionStage<T> read) {
    try {
      return Optional.of(Stages.await(read));
    } catch (KurveException e) {
      if (e.code() == ErrorCode.NOT_FOUND) {
        return Optional.empty();
      }
      throw e;
    }
  }
}
