package io.kurve.operator.cluster;

import org.junit.jupiter.api.AfterEach;

/** A world of its own for each test. */
abstract class WorldFixture {

  final World world = new World();

  @AfterEach
  void close() {
    world.close();
  }

  void ready() {
    world.apply();
    world.settle();
    world.engine.orders.clear();
  }
}
