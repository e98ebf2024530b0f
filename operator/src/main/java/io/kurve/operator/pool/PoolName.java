package io.kurve.operator.pool;

import io.kurve.core.metadata.Pool;

/** The name of a KurvePool. A cluster's name has no dot, so no two pools get the same name. */
public record PoolName(String cluster, String pool) {

  public static PoolName parse(String name) {
    int dot = name.indexOf('.');
    return dot < 0
        ? new PoolName(name, Pool.DEFAULT)
        : new PoolName(name.substring(0, dot), name.substring(dot + 1));
  }

  @Override
  public String toString() {
    return pool.equals(Pool.DEFAULT) ? cluster : cluster + "." + pool;
  }
}
