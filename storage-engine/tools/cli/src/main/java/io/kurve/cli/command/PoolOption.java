package io.kurve.cli.command;

import io.kurve.admin.Connections;
import io.kurve.core.metadata.Pool;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The pool that something new is created in. */
final class PoolOption {
  @Option(
      names = "--pool",
      paramLabel = "POOL",
      description = "the pool that stores the data; can't be changed later (default: default)")
  private @Nullable String pool;

  Optional<String> given() {
    return Optional.ofNullable(pool).map(Pool::checkName);
  }

  /**
   * Asks for the pool first, because an MDS of a release without pools would ignore its name.
   *
   * @throws KurveException NOT_FOUND, or UNSUPPORTED from such an MDS
   */
  String existing(Supplier<Connections.Cluster> cluster) {
    String name = given().orElse(Pool.DEFAULT);
    if (!name.equals(Pool.DEFAULT)
        && VolumeCommand.call(cluster.get().pools().listPools()).stream()
            .noneMatch(one -> one.name().equals(name))) {
      throw Pool.notFound(name);
    }
    return name;
  }
}
