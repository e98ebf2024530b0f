package io.kurve.protocol.control;

import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ChunkserverRegistry;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.ClusterRecovery;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.FormatUpgrade;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.Maintenance;
import io.kurve.core.metadata.MetadataService;
import io.kurve.core.metadata.MetaserverRegistry;
import io.kurve.core.metadata.Pools;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Scrubbing;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsStatus;
import io.kurve.core.telemetry.Span;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.tls.ClientTransport;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.VersionList;
import io.kurve.protocol.v1.VersionsGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The MDS, whichever of the addresses leads. A call goes to the one that answered last;
 * UNAVAILABLE, UNKNOWN_OUTCOME and silence take it to the next one, NOT_LEADER to the one that a
 * standby names, with a back-off after as many tries as there are addresses, until the call's time
 * is over, or the shorter one of a round that reached nobody. So a call can reach an MDS twice:
 * each operation carries a request id, or names by id or size what is to be, so that doing it again
 * changes nothing.
 */
public final class MdsClient implements AutoCloseable {
  /** One with less time would only hide what is known of the last. */
  private static final Duration SHORTEST_ATTEMPT = Duration.ofMillis(50);

  private final List<ControlChannel> servers = new ArrayList<>();
  private final List<HostAndPort> addresses;
  private final MdsClientConfig config;
  private final AtomicInteger preferred = new AtomicInteger();
  private volatile boolean closed;

  public MdsClient(List<HostAndPort> addresses, Identity self, MdsClientConfig config) {
    if (addresses.isEmpty()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT, "no MDS address is given", "name at least one host:port");
    }
    this.addresses = List.copyOf(addresses);
    this.config = config;
    addresses.forEach(
        a -> servers.add(ControlChannel.to(a, CertificateRole.MDS, self, Optional.empty())));
  }

  public MetadataService metadata() {
    return new MetadataMethods(this::call);
  }

  public VolumeAdmin volumes() {
    return new VolumeMethods(this::call);
  }

  public ChunkserverRegistry chunkservers() {
    return new RegistryMethods(this::call);
  }

  public ClusterRecovery recovery() {
    return new RecoveryMethods(this::call);
  }

  public ClusterInspection inspection() {
    return new InspectionMethods(this::call);
  }

  public Provisioning provisioning() {
    return new ProvisioningMethods(this::call);
  }

  public Maintenance maintenance() {
    return new MaintenanceMethods(this::call);
  }

  public FileSystems fileSystems() {
    return new FileSystemMethods(this::call);
  }

  public MetaserverRegistry metaservers() {
    return new MetaserverMethods(this::call);
  }

  public Snapshots snapshots() {
    return new SnapshotMethods(this::call);
  }

  public Scrubbing scrubbing() {
    return new ScrubMethods(this::call);
  }

  public FormatUpgrade formatUpgrade() {
    return new FormatUpgradeMethods(this::call);
  }

  public Pools pools() {
    return new PoolMethods(this::call);
  }

  public SpaceUsage spaceUsage() {
    return new SpaceUsageMethods(this::call);
  }

  /** Asks every MDS, standbys too. Fails if none leads. */
  public CompletionStage<TlsStatus> tlsStatus() {
    Map<HostAndPort, ControlChannel> byAddress = new HashMap<>();
    for (int i = 0; i < servers.size(); i++) {
      byAddress.put(addresses.get(i), servers.get(i));
    }
    return TlsSurvey.collect(byAddress, inspection(), volumes());
  }

  /** Whether the image of the MDS that answers, which may be a standby, has batches (ADR 225). */
  public CompletionStage<Boolean> supportsBatches() {
    return call(VersionsGrpc.getListVersionsMethod(), Nothing.getDefaultInstance())
        .thenApply(VersionList::getSupportsBatches);
  }

  private <A, B> CompletableFuture<B> call(MethodDescriptor<A, B> method, A request) {
    Deadline deadline = Deadline.after(config.callTimeout().toNanos(), TimeUnit.NANOSECONDS);
    return new Call<>(method, request, deadline).attempt();
  }

  /** One call, with all its tries. */
  private final class Call<A, B> {
    private final MethodDescriptor<A, B> method;
    private final A request;
    private final Deadline deadline;
    private final Span caller = Span.current();

    /** While all are away. */
    private final Deadline awayDeadline =
        Deadline.after(config.awayTimeout().toNanos(), TimeUnit.NANOSECONDS);

    /** How many tries, one after the other, have reached nobody. */
    private int unreached;

    /** Those that were not there in this round, whoever takes them for the leader. */
    private final BitSet away = new BitSet();

    private int number;

    /** The last one that let its time go by. */
    private int silent = -1;

    /** Another MDS takes over about when a try ends: who went back at once would wait again. */
    private Deadline passedOverUntil = Deadline.after(0, TimeUnit.NANOSECONDS);

    /** Why a server is unavailable in its own words, if that was its last answer. */
    private final Map<Integer, KurveException> refusals = new TreeMap<>();

    Call(MethodDescriptor<A, B> method, A request, Deadline deadline) {
      this.method = method;
      this.request = request;
      this.deadline = deadline;
    }

    /** One try at a time. */
    CompletableFuture<B> attempt() {
      int asked = preferred.get();
      number++;
      Deadline timeout = timeout();
      return caller
          .within(() -> servers.get(asked).call(method, request, timeout))
          .exceptionallyCompose(thrown -> {
            if (timeout.isExpired()) {
              silent = asked;
              passedOverUntil =
                  Deadline.after(config.attemptTimeout().toNanos() / 2, TimeUnit.NANOSECONDS);
            }
            return failed(asked, known(thrown));
          });
    }

    /** One that is silent, stopped perhaps, must not use up the time of all. */
    private Deadline timeout() {
      return servers.size() == 1
          ? deadline
          : deadline.minimum(
              Deadline.after(config.attemptTimeout().toNanos(), TimeUnit.NANOSECONDS));
    }

    private CompletableFuture<B> failed(int asked, KurveException failure) {
      // One that is passed over is there, or may be.
      unreached = Failures.isAway(failure) && silent < 0 ? unreached + 1 : 0;
      Optional<KurveException> lastReason = Optional.ofNullable(refusals.get(asked));
      if (failure.code() == ErrorCode.UNAVAILABLE
          && (!Failures.isAway(failure) || ClientTransport.isRefusal(failure))) {
        refusals.put(asked, failure);
      } else {
        refusals.remove(asked);
      }
      Duration pause = pause();
      boolean again =
          !closed
              && (failure.code() == ErrorCode.UNAVAILABLE
                  || failure.code() == ErrorCode.NOT_LEADER
                  || failure.code() == ErrorCode.UNKNOWN_OUTCOME)
              && left() > pause.plus(SHORTEST_ATTEMPT).toNanos();
      if (again || failure.code() == ErrorCode.UNKNOWN_OUTCOME) {
        if (failure.code() != ErrorCode.NOT_LEADER) {
          away.set(asked);
        }
        boolean unused = preferred.compareAndSet(asked, next(asked, failure));
      }
      if (!again) {
        return CompletableFuture.failedFuture(
            lastReason
                .filter(_ -> failure.code() == ErrorCode.UNKNOWN_OUTCOME && deadline.isExpired())
                .map(reason -> cutShort(reason, failure))
                .orElseGet(() -> explained(asked, failure)));
      }
      if (number % servers.size() == 0) {
        away.clear();
      }
      Executor later = CompletableFuture.delayedExecutor(pause.toNanos(), TimeUnit.NANOSECONDS);
      return CompletableFuture.runAsync(() -> {}, later).thenCompose(_ -> attempt());
    }

    /** The call's time has ended the last try, so the server's silence is no sign of overload. */
    private static KurveException cutShort(KurveException lastReason, KurveException timeout) {
      return new KurveException(timeout.code(), lastReason.text(), lastReason.cure(), timeout);
    }

    /** A server's own reason says more than that the server asked last is down or stands by. */
    private KurveException explained(int asked, KurveException failure) {
      if (failure.code() != ErrorCode.UNAVAILABLE && failure.code() != ErrorCode.NOT_LEADER) {
        return failure;
      }
      return Optional.ofNullable(refusals.get(asked))
          .or(() -> refusals.values().stream().findFirst())
          .orElseGet(() -> noLeader(failure));
    }

    private long left() {
      Deadline end = unreached < servers.size() ? deadline : deadline.minimum(awayDeadline);
      return end.timeRemaining(TimeUnit.NANOSECONDS);
    }

    /** Whom a standby takes for the leader, unless that one did not answer just now. */
    private int next(int asked, KurveException failure) {
      int next =
          failure
              .leader()
              .map(addresses::indexOf)
              .filter(leader -> leader >= 0 && leader != asked && !away.get(leader))
              .filter(leader -> !isPassedOver(leader))
              .orElse((asked + 1) % servers.size());
      return isPassedOver(next) ? (next + 1) % servers.size() : next;
    }

    private boolean isPassedOver(int server) {
      return server == silent && !passedOverUntil.isExpired();
    }

    /** None within a round over all addresses, then longer each round. */
    private Duration pause() {
      if (number % servers.size() != 0) {
        return Duration.ZERO;
      }
      int round = Math.min(number / servers.size() - 1, 20);
      long nanos =
          Math.min(config.firstBackOff().toNanos() << round, config.longestBackOff().toNanos());
      return Duration.ofNanos(nanos / 2 + ThreadLocalRandom.current().nextLong(nanos));
    }
  }

  private static KurveException known(Throwable thrown) {
    Throwable cause =
        thrown instanceof CompletionException && thrown.getCause() != null
            ? thrown.getCause()
            : thrown;
    return cause instanceof KurveException known
        ? known
        : new KurveException(ErrorCode.INTERNAL, String.valueOf(cause), "", cause);
  }

  private KurveException noLeader(KurveException failure) {
    String text = failure.text();
    if (addresses.size() > 1) {
      text = "none of the MDS " + addresses + " is serving: " + text;
    } else if (text.startsWith(addresses.getFirst() + " ")) {
      text = "the MDS " + text;
    }
    if (failure.code() == ErrorCode.NOT_LEADER) {
      return KurveException.notLeader(text, failure.cure(), failure.leader());
    }
    boolean away = Failures.isAway(failure) && !Failures.isForeign(failure);
    return new KurveException(
        failure.code(), text, away ? config.cureWhenAway() : failure.cure(), failure);
  }

  /** Ends calls that are under way, too. */
  @Override
  public void close() {
    closed = true;
    servers.forEach(ControlChannel::close);
  }
}
