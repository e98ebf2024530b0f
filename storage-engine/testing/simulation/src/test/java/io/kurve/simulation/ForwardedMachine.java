package io.kurve.simulation;

import io.kurve.chunkserver.copyset.CommandReply;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.LogPosition;
import io.kurve.core.log.Membership;
import io.kurve.core.log.ReplicatedStateMachine;
import java.io.IOException;

/** Forwards all calls of the simulated log except {@link #apply}. */
abstract class ForwardedMachine implements ReplicatedStateMachine<CommandReply> {
  private final ReplicatedStateMachine<CommandReply> behind;

  ForwardedMachine(ReplicatedStateMachine<CommandReply> behind) {
    this.behind = behind;
  }

  @Override
  public Checkpoint restored() {
    return behind.restored();
  }

  @Override
  public void advance(LogPosition at, Membership membership) {
    behind.advance(at, membership);
  }

  @Override
  public void leading(long term) {
    behind.leading(term);
  }

  @Override
  public void notLeading() {
    behind.notLeading();
  }

  @Override
  public CheckpointImage capture(Membership membership) {
    return behind.capture(membership);
  }

  @Override
  public Checkpoint install(ReplicaId source, Checkpoint wanted)
      throws IOException, InterruptedException {
    return behind.install(source, wanted);
  }

  @Override
  public boolean isInstalling() {
    return behind.isInstalling();
  }

  @Override
  public boolean mayVote() {
    return behind.mayVote();
  }
}
