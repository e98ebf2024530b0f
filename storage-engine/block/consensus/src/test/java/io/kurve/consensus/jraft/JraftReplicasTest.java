package io.kurve.consensus.jraft;

import static org.assertj.core.api.Assertions.assertThatCode;

import io.kurve.consensus.RaftTransport;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.Membership;
import io.kurve.testkit.log.Conditions;
import io.kurve.testkit.log.ListStateMachine;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

final class JraftReplicasTest extends ThreeReplicas {
  /** The peers accept connections and never answer. */
  private static final class SilentPeers implements RaftTransport {
    final List<Answer> pending = new CopyOnWriteArrayList<>();

    @Override
    public void send(
        ReplicaId target,
        CopysetKey copyset,
        int kind,
        List<ByteBuffer> request,
        Duration deadline,
        Answer answer) {
      pending.add(answer);
    }

    @Override
    public boolean connected(ReplicaId target) {
      return true;
    }

    @Override
    public void receiver(Receiver receiver) {}
  }

  @Test
  void pendingRequestsMayFailAfterTheReplicasAreClosed() {
    ReplicaId self = cluster.replicas().getFirst();
    SilentPeers peers = new SilentPeers();
    ListStateMachine.Storage storage = cluster.storage(self);
    try (JraftReplicas replicas =
        new JraftReplicas(
            self,
            wal(self),
            peers,
            cluster.faults(self),
            Runnable::run,
            cluster.clock(self),
            ReplicationSettings.defaults().withElectionTimeout(LoopbackCluster.ELECTION_TIMEOUT))) {
      var _ =
          replicas.open(
              cluster.copyset(),
              Membership.ofVoters(cluster.replicas()),
              new ListStateMachine(storage, cluster::storage));
      Conditions.await("the replica asks for votes", DEADLINE, () -> !peers.pending.isEmpty());
    }

    assertThatCode(() -> peers.pending.forEach(answer -> answer.failed("the client is closed")))
        .doesNotThrowAnyException();
  }
}
