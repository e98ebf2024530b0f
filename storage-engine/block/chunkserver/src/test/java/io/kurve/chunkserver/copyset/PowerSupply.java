package io.kurve.chunkserver.copyset;

import java.io.IOException;

/** Ends a replica's install at a chosen step: a write of blocks, a sync, or what a test adds. */
final class PowerSupply {
  private final Replica replica;
  private int stepsLeft = Integer.MAX_VALUE;

  private static final class PowerLoss extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  PowerSupply(Replica replica) {
    this.replica = replica;
    replica.store.beforeWrite = this::step;
    replica.store.beforeCheckpoint = this::step;
  }

  void step() {
    if (stepsLeft-- == 0) {
      throw new PowerLoss();
    }
  }

  /** If not, the caller has to restart the replica. */
  boolean installsWithin(int steps, Replica source) throws IOException, InterruptedException {
    stepsLeft = steps;
    try {
      replica.machine.install(Replica.SOURCE, source.machine.restored());
      return true;
    } catch (PowerLoss expected) {
      return false;
    } finally {
      stepsLeft = Integer.MAX_VALUE;
    }
  }
}
