package io.kurve.consensus.jraft;

import io.kurve.consensus.RaftTransport;
import io.kurve.consensus.wal.GroupLogs;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetGeneration;
import io.kurve.core.id.CopysetId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreId;
import io.kurve.core.log.Membership;
import io.kurve.core.log.ReplicatedLog;
import io.kurve.testkit.failure.HaltingFaultHandler;
import io.kurve.testkit.log.ListStateMachine;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Three chunkservers that all have a replica of each of many copysets; they die and come back. */
final class LoopbackProcesses implements AutoCloseable {
  private final LoopbackNetwork network = new LoopbackNetwork();
  private final ExecutorService persistence = Executors.newVirtualThreadPerTaskExecutor();
  private final List<CopysetKey> copysets;
  private final ReplicationSettings settings;
  private final UnaryOperator<RaftTransport> transports;
  private final Map<ReplicaId, Machine> machines = new ConcurrentHashMap<>();
  private final List<ReplicaId> members =
      Stream.of(1, 2, 3)
          .map(n -> new ReplicaId(new ChunkserverId(n), new StoreId(new UUID(7, n))))
          .toList();

  /** On logs in memory. */
  LoopbackProcesses(
      int groups, ReplicationSettings settings, UnaryOperator<RaftTransport> transports) {
    this(groups, settings, transports, _ -> new InMemoryGroupLogs.Wal());
  }

  LoopbackProcesses(
      int groups,
      ReplicationSettings settings,
      UnaryOperator<RaftTransport> transports,
      Function<ReplicaId, MachineWal> wals) {
    this.copysets =
        IntStream.rangeClosed(1, groups)
            .mapToObj(n -> new CopysetKey(new CopysetId(n), new CopysetGeneration(1)))
            .toList();
    this.settings = settings;
    this.transports = transports;
    members.forEach(member -> machines.put(member, new Machine(wals.apply(member))));
    members.forEach(this::start);
  }

  record Replica(ReplicatedLog<Integer> log, ListStateMachine machine) {}

  /** What outlives a process, and the process. */
  private static final class Machine {
    final MachineWal wal;
    final Map<CopysetKey, ListStateMachine.Storage> storages = new ConcurrentHashMap<>();
    final Map<CopysetKey, Replica> replicas = new ConcurrentHashMap<>();
    @Nullable JraftReplicas process;

    Machine(MachineWal wal) {
      this.wal = wal;
    }

    ListStateMachine.Storage storage(CopysetKey copyset) {
      return storages.computeIfAbsent(copyset, _ -> new ListStateMachine.Storage());
    }
  }

  private Machine machine(ReplicaId member) {
    return Objects.requireNonNull(machines.get(member), "no such member");
  }

  List<ReplicaId> members() {
    return members;
  }

  List<CopysetKey> copysets() {
    return copysets;
  }

  LoopbackNetwork network() {
    return network;
  }

  InMemoryGroupLogs disk(ReplicaId member) {
    return ((InMemoryGroupLogs.Wal) machine(member).wal).logs();
  }

  /** Those whose process runs. */
  List<Replica> replicas(CopysetKey copyset) {
    return members.stream()
        .flatMap(member -> Stream.ofNullable(machine(member).replicas.get(copyset)))
        .toList();
  }

  void start(ReplicaId member) {
    Machine machine = machine(member);
    HaltingFaultHandler faults = new HaltingFaultHandler();
    GroupLogs logs = machine.wal.start(faults);
    if (machine.wal instanceof InMemoryGroupLogs.Wal memory) {
      memory.logs().space(0, 1L << 30);
    }
    JraftReplicas process =
        new JraftReplicas(
            member,
            logs,
            transports.apply(network.attach(member)),
            faults,
            persistence,
            new LoopbackCluster.FakeLeaseClock(),
            settings);
    machine.process = process;
    for (CopysetKey copyset : copysets) {
      ListStateMachine state =
          new ListStateMachine(
              machine.storage(copyset), source -> machine(source).storage(copyset));
      machine.replicas.put(
          copyset, new Replica(process.open(copyset, Membership.ofVoters(members), state), state));
    }
  }

  void kill(ReplicaId member) {
    Machine machine = machine(member);
    JraftReplicas process = machine.process;
    if (process != null) {
      network.detach(member);
      machine.wal.losePower();
      machine.replicas.clear();
      process.close();
      machine.process = null;
    }
  }

  @Override
  public void close() {
    members.forEach(this::kill);
    network.close();
    persistence.shutdownNow();
  }
}
