package io.kurve.mds;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.SpaceUsage;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;

/** TEMPORARY: stands in for services that are not implemented yet. Delete it with its last use. */
final class Pending {
  private Pending() {}

  static SpaceUsage spaceUsage() {
    return service(SpaceUsage.class);
  }

  private static <S> S service(Class<S> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, _) ->
                CompletableFuture.failedStage(
                    new KurveException(
                        ErrorCode.UNSUPPORTED,
                        method.getName() + " is not implemented",
                        "upgrade the MDS"))));
  }
}
