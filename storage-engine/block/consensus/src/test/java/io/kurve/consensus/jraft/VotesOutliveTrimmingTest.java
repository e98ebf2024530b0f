package io.kurve.consensus.jraft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kurve.consensus.RaftTransport;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.log.Proposal;
import io.kurve.testkit.log.Conditions;
import io.kurve.testkit.log.ListStateMachine;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Elections before and after the death of all processes, between which one busy group has used the
 * whole ring ten times: of what the others promised, only copies are left.
 */
@Tag("long")
final class VotesOutliveTrimmingTest {
  private static final int GROUPS = 32;
  private static final int LAPS = 10;
  private static final int RING_BYTES = 4 << 20;
  private static final int COMMAND_BYTES = 64 << 10;
  private static final int COMMANDS_A_CHECKPOINT = 8;
  private static final Duration DEADLINE = Duration.ofSeconds(30);
  private static final Set<MessageKind> ELECTIONS =
      Set.of(MessageKind.REQUEST_VOTE, MessageKind.REQUEST_VOTE_RELEASED);

  private final Map<Ballot, Set<String>> votes = new ConcurrentHashMap<>();
  private final LoopbackProcesses processes =
      new LoopbackProcesses(
          GROUPS,
          ReplicationSettings.defaults(),
          transport -> new Counted(transport, votes),
          replica -> new VolatileWal(replica, RING_BYTES));

  private record Ballot(String voter, CopysetKey copyset, long term) {}

  /**
   * Counts votes where they arrive: one that its voter's death overtook was none, and need not be
   * on its disk.
   */
  private record Counted(RaftTransport transport, Map<Ballot, Set<String>> votes)
      implements RaftTransport {
    @Override
    public void send(
        ReplicaId target,
        CopysetKey copyset,
        int kind,
        List<ByteBuffer> request,
        Duration deadline,
        Answer answer) {
      MessageKind known = MessageKind.of(kind);
      Answer told =
          known == null || !ELECTIONS.contains(known)
              ? answer
              : counted(known, copyset, LoopbackNetwork.joined(request), answer);
      transport.send(target, copyset, kind, request, deadline, told);
    }

    private Answer counted(
        MessageKind kind, CopysetKey copyset, ByteBuffer request, Answer answer) {
      return new Answer() {
        @Override
        public void reply(ByteBuffer reply) {
          try {
            if (kind.decodeRequest(request) instanceof RequestVoteRequest asked
                && !asked.getPreVote()
                && kind.decodeReply(reply) instanceof RequestVoteResponse vote
                && vote.getGranted()) {
              count(votes, asked.getPeerId(), copyset, asked.getTerm(), asked.getServerId());
            }
          } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
          }
          answer.reply(reply);
        }

        @Override
        public void failed(String why) {
          answer.failed(why);
        }
      };
    }

    @Override
    public boolean connected(ReplicaId target) {
      return transport.connected(target);
    }

    @Override
    public void receiver(Receiver receiver) {
      transport.receiver(receiver);
    }
  }

  private static void count(
      Map<Ballot, Set<String>> votes,
      String voter,
      CopysetKey copyset,
      long term,
      String candidate) {
    votes
        .computeIfAbsent(new Ballot(voter, copyset, term), _ -> ConcurrentHashMap.newKeySet())
        .add(candidate);
  }

  @AfterEach
  void close() {
    processes.close();
  }

  @Test
  void rule03NobodyVotesTwiceInATermAfterTenLapsOfTheRingAndTheDeathOfAll() {
    processes.copysets().forEach(copyset -> write(copyset, ListStateMachine.command("before")));
    processes.copysets().forEach(this::trim);
    CopysetKey busy = processes.copysets().getFirst();
    // An election on a slow machine appends to an idle group in the same way.
    write(processes.copysets().getLast(), ListStateMachine.command("stray"));
    for (int written = 0; written < LAPS * RING_BYTES; written += COMMAND_BYTES) {
      write(busy, ByteBuffer.allocate(COMMAND_BYTES));
      if (written / COMMAND_BYTES % COMMANDS_A_CHECKPOINT == 0) {
        // As a chunkserver does under log pressure: one entry of any group would pin the ring.
        processes.copysets().stream()
            .filter(copyset -> !processes.replicas(copyset).stream().allMatch(this::isTrimmed))
            .forEach(this::trim);
      }
    }
    countLeaders();
    processes.members().forEach(processes::kill);
    int before = votes.size();

    processes.members().forEach(processes::start);
    processes.copysets().forEach(copyset -> write(copyset, ListStateMachine.command("after")));
    countLeaders();
    assertThat(votes.entrySet()).filteredOn(vote -> vote.getValue().size() > 1).isEmpty();
    assertThat(votes).as("elections anew").hasSizeGreaterThanOrEqualTo(before + 2 * GROUPS);
    for (CopysetKey copyset : processes.copysets()) {
      awaitEqual(copyset);
      assertThat(processes.replicas(copyset))
          .allSatisfy(replica -> {
            assertThat(replica.machine().commands()).contains("before", "after");
            assertThat(replica.machine().breaches()).isEmpty();
          });
    }
  }

  /** Who leads has voted for itself, and told nobody. */
  private void countLeaders() {
    for (CopysetKey copyset : processes.copysets()) {
      List<LoopbackProcesses.Replica> replicas = processes.replicas(copyset);
      for (int i = 0; i < replicas.size(); i++) {
        String self = PeerNames.peer(processes.members().get(i)).toString();
        replicas.get(i).machine().terms().forEach(term -> count(votes, self, copyset, term, self));
      }
    }
  }

  /** By whoever leads, until it is acknowledged. */
  private void write(CopysetKey copyset, ByteBuffer command) {
    Conditions.await(
        copyset + " takes a command",
        DEADLINE,
        () ->
            processes.replicas(copyset).stream()
                .filter(replica -> replica.machine().leadingTerm() > 0)
                .anyMatch(leader -> isApplied(leader, command.duplicate())));
  }

  private static boolean isApplied(LoopbackProcesses.Replica leader, ByteBuffer command) {
    CompletableFuture<Proposal<Integer>> end = new CompletableFuture<>();
    leader.log().propose(command, leader.machine().leadingTerm(), end::complete);
    return Conditions.becomesTrue(DEADLINE, end::isDone) && end.join() instanceof Proposal.Applied;
  }

  private void awaitEqual(CopysetKey copyset) {
    Conditions.await(
        "the replicas of " + copyset + " stand at one place",
        DEADLINE,
        () ->
            processes.replicas(copyset).stream()
                    .map(replica -> replica.machine().position())
                    .distinct()
                    .count()
                == 1);
  }

  /** With nothing new since the last checkpoint, all of the log is dropped. */
  private void trim(CopysetKey copyset) {
    awaitEqual(copyset);
    for (LoopbackProcesses.Replica replica : processes.replicas(copyset)) {
      Conditions.await(
          copyset + " has an empty log",
          DEADLINE,
          () -> {
            var _ = replica.log().checkpoint().toCompletableFuture().join();
            return isTrimmed(replica);
          });
    }
  }

  private boolean isTrimmed(LoopbackProcesses.Replica replica) {
    return replica.log().status().indexes().first() > replica.machine().position().index();
  }
}
