package io.kurve.protocol.control;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterInspection;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.DiskInfo;
import io.kurve.core.metadata.ClusterInspection.Leader;
import io.kurve.core.metadata.CopysetPlacement;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.protocol.handshake.Role;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whom a client asks, and for how long, until an MDS serves it. */
class FindingTheMdsTest extends ControlFixture {
  @Test
  void theClientGoesOnToAnMdsThatServes() throws Exception {
    // Bound, so that nobody else gets the port, and deaf.
    try (Socket deaf = new Socket()) {
      deaf.bind(new InetSocketAddress("127.0.0.1", 0));
      HostAndPort nobody = new HostAndPort("127.0.0.1", deaf.getLocalPort());
      assertThat(get(client(identity(Role.CLI), nobody, mds()).inspection().status()))
          .isEqualTo(Samples.STATUS);
      MdsClientConfig impatient =
          MdsClientConfig.defaults()
              .withCallTimeout(Duration.ofMillis(300))
              .withCureWhenAway("bring it up");
      MdsClient lost = opened(new MdsClient(List.of(nobody), identity(Role.CLI), impatient));
      KurveException failure = failure(lost.inspection().status());
      assertThat(failure.code()).isEqualTo(ErrorCode.UNAVAILABLE);
      assertThat(failure.text())
          .isEqualTo("the MDS " + nobody + " does not answer: connection refused");
      assertThat(failure.cure()).isEqualTo("bring it up");
    }
  }

  @Test
  void whatIsNoKurveServerIsCalledSo() throws Exception {
    try (ServerSocket web = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"))) {
      Thread server = Thread.ofVirtual().start(() -> answerAsAWebServer(web));
      HostAndPort address = new HostAndPort("127.0.0.1", web.getLocalPort());
      MdsClientConfig config =
          MdsClientConfig.defaults()
              .withAwayTimeout(Duration.ofMillis(1))
              .withCureWhenAway("bring it up");
      MdsClient lost = opened(new MdsClient(List.of(address), identity(Role.CLI), config));
      KurveException failure = failure(lost.inspection().status());
      assertThat(failure.code()).isEqualTo(ErrorCode.UNAVAILABLE);
      assertThat(failure.text()).startsWith("the MDS " + address + " is not a Kurve server");
      assertThat(failure.cure()).startsWith("correct the address");
      web.close();
      server.join();
    }
  }

  private static void answerAsAWebServer(ServerSocket web) {
    try {
      while (true) {
        try (Socket asked = web.accept()) {
          asked.getOutputStream().write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(US_ASCII));
          // Closing with something unread resets the connection, and that can overtake the answer.
          asked.shutdownOutput();
          asked.getInputStream().transferTo(OutputStream.nullOutputStream());
        }
      }
    } catch (IOException closed) {
      // the test is over
    }
  }

  /** With no time to wait for that, one try each is made. */
  @Test
  void whereNobodyListensNobodyWaitsForTheWholeTime() throws Exception {
    MdsClientConfig config =
        MdsClientConfig.defaults()
            .withCallTimeout(Duration.ofHours(1))
            .withAwayTimeout(Duration.ofMillis(1));
    try (Socket deaf = new Socket()) {
      deaf.bind(new InetSocketAddress("127.0.0.1", 0));
      HostAndPort nobody = new HostAndPort("127.0.0.1", deaf.getLocalPort());
      MdsClient lost = opened(new MdsClient(List.of(nobody, nobody), identity(Role.CLI), config));
      assertThat(failure(lost.inspection().status()).code()).isEqualTo(ErrorCode.UNAVAILABLE);
      MdsClient found = opened(new MdsClient(List.of(nobody, mds()), identity(Role.CLI), config));
      assertThat(get(found.inspection().status())).isEqualTo(Samples.STATUS);
    }
  }

  @Test
  void theClientAsksTheOneThatAStandbyNames() throws Exception {
    HostAndPort leader = mds();
    Standby first = new Standby(leader);
    Standby second = new Standby(leader);
    MdsClient client = client(identity(Role.CLI), standby(first), standby(second), mds(), leader);
    assertThat(get(client.inspection().leader())).isEqualTo(Samples.LEADER);
    assertThat(get(client.inspection().leader())).isEqualTo(Samples.LEADER);
    assertThat(first.asked).hasValue(1);
    assertThat(second.asked).hasValue(0);
  }

  /** It was stopped while it committed: asking the next one changes nothing that is done. */
  @Test
  void theClientAsksTheNextOneWhenOneCantTellWhetherItHasDoneIt() throws Exception {
    Standby stopped =
        new Standby(
            new KurveException(ErrorCode.UNKNOWN_OUTCOME, "its reign ended", "ask the leader"));
    MdsClient client = client(identity(Role.CLI), standby(stopped), mds());
    assertThat(get(client.inspection().leader())).isEqualTo(Samples.LEADER);
    assertThat(stopped.asked).hasValue(1);
  }

  @Test
  void aStandbySaysWhoLeadsAndThatItIsNotTheLeader() throws Exception {
    HostAndPort dead;
    try (ServerSocket closed = new ServerSocket(0)) {
      dead = new HostAndPort("127.0.0.1", closed.getLocalPort());
    }
    Duration time = Duration.ofSeconds(20);
    MdsClientConfig once =
        new MdsClientConfig(
            time, time, time, time.multipliedBy(9), time.multipliedBy(9), "start it");
    HostAndPort standby = standby(new Standby(dead));
    MdsClient client = opened(new MdsClient(List.of(standby), identity(Role.CLI), once));
    KurveException failure = failure(client.inspection().leader());
    assertThat(failure.code()).isEqualTo(ErrorCode.NOT_LEADER);
    assertThat(failure.leader()).contains(dead);
    assertThat(failure.text()).isEqualTo("it stands by");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theLeadersOwnReasonArrivesUnchanged(boolean withStandby) throws Exception {
    KurveException reason =
        new KurveException(ErrorCode.UNAVAILABLE, "copyset-3 has no quorum", "start its disks");
    HostAndPort leader = standby(new Standby(reason));
    List<HostAndPort> all =
        withStandby ? List.of(leader, standby(new Standby(leader))) : List.of(leader);
    Duration time = Duration.ofSeconds(20);
    MdsClientConfig oneRound =
        new MdsClientConfig(
            time, time, time, time.multipliedBy(9), time.multipliedBy(9), "start it");
    MdsClient client = opened(new MdsClient(all, identity(Role.CLI), oneRound));

    KurveException failure = failure(client.inspection().status());

    assertThat(failure.code()).isEqualTo(ErrorCode.UNAVAILABLE);
    assertThat(failure.oneLine()).isEqualTo("copyset-3 has no quorum — start its disks");
  }

  @Test
  @Tag("slow")
  void aCallThatEndsDuringItsLastTryHasTheReasonOfTheTryBefore() throws Exception {
    Standby leader =
        new Standby(new KurveException(ErrorCode.UNAVAILABLE, "no metaserver yet", "wait"));
    leader.maxAnswers = 1;
    MdsClientConfig config = MdsClientConfig.defaults().withCallTimeout(Duration.ofSeconds(4));
    MdsClient client = opened(new MdsClient(List.of(standby(leader)), identity(Role.CLI), config));

    KurveException failure = failure(client.inspection().status());

    assertThat(failure.code()).isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
    assertThat(failure.oneLine()).isEqualTo("no metaserver yet — wait");
  }

  @Test
  void oneThatIsSilentDoesNotUseUpTheTimeOfTheOthers() throws Exception {
    // The kernel takes the connection, nobody answers: as with a process that is stopped.
    try (ServerSocket silent = new ServerSocket(0, 16, InetAddress.getLoopbackAddress())) {
      HostAndPort stopped = new HostAndPort("127.0.0.1", silent.getLocalPort());
      MdsClientConfig impatient =
          new MdsClientConfig(
              Duration.ofSeconds(20),
              Duration.ofMillis(500),
              Duration.ofSeconds(20),
              Duration.ofMillis(10),
              Duration.ofMillis(50),
              "start it");
      MdsClient client =
          opened(new MdsClient(List.of(stopped, mds()), identity(Role.CLI), impatient));
      assertThat(get(client.inspection().status())).isEqualTo(Samples.STATUS);
    }
  }

  /** The call has time for one wait only, and the standby takes over when it is asked again. */
  @Test
  void oneThatWasSilentIsNotWaitedForAgainWhileAnotherTakesOver() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 16, InetAddress.getLoopbackAddress())) {
      HostAndPort stopped = new HostAndPort("127.0.0.1", silent.getLocalPort());
      Duration call = Duration.ofSeconds(4);
      Duration pause = Duration.ofMillis(1);
      MdsClientConfig config =
          new MdsClientConfig(call, call.dividedBy(2), call, pause, pause, "start it");
      Standby successor = new Standby(stopped);
      successor.leadsFromAsk = 2;
      MdsClient client =
          opened(new MdsClient(List.of(stopped, standby(successor)), identity(Role.CLI), config));

      assertThat(get(client.inspection().leader())).isEqualTo(Samples.LEADER);
    }
  }

  @Test
  void oneThatWasSilentIsAskedAgainWhenNobodyElseListens() throws Exception {
    try (Socket deaf = new Socket()) {
      deaf.bind(new InetSocketAddress("127.0.0.1", 0));
      HostAndPort nobody = new HostAndPort("127.0.0.1", deaf.getLocalPort());
      Duration pause = Duration.ofMillis(10);
      MdsClientConfig config =
          new MdsClientConfig(
              Duration.ofSeconds(20), Duration.ofSeconds(1), pause, pause, pause, "start it");
      Standby slow = new Standby(nobody);
      slow.silent = true;
      slow.leadsFromAsk = 2;
      MdsClient client =
          opened(new MdsClient(List.of(standby(slow), nobody), identity(Role.CLI), config));

      assertThat(get(client.inspection().leader())).isEqualTo(Samples.LEADER);
    }
  }

  private HostAndPort standby(Standby inspection) {
    MdsServices services =
        new MdsServices(
            fake.new Metadata(),
            fake.new Volumes(),
            fake.new Registry(),
            inspection,
            fake.new Recovery(),
            fake.new Servers(),
            fake.new Orchestrated(),
            fake.mds().fileSystems(),
            fake.mds().metaservers(),
            fake.mds().snapshots(),
            fake.mds().scrubbing(),
            fake.mds().formatUpgrade(),
            fake.mds().pools(),
            fake.mds().spaceUsage());
    return opened(ControlServer.start(ANY_PORT, identity(Role.MDS), services)).address();
  }

  /** Answers nothing itself until it leads. */
  private static final class Standby implements ClusterInspection {
    final AtomicInteger asked = new AtomicInteger();
    volatile boolean silent;
    volatile int maxAnswers = Integer.MAX_VALUE;
    volatile int leadsFromAsk = Integer.MAX_VALUE;
    private final KurveException answer;

    Standby(HostAndPort leader) {
      this(KurveException.notLeader("it stands by", "ask the leader", Optional.of(leader)));
    }

    Standby(KurveException answer) {
      this.answer = answer;
    }

    private <T> CompletionStage<T> refused() {
      return asked.incrementAndGet() > maxAnswers || silent
          ? new CompletableFuture<>()
          : CompletableFuture.failedFuture(answer);
    }

    @Override
    public CompletionStage<ClusterStatus> status() {
      return refused();
    }

    @Override
    public CompletionStage<List<DiskInfo>> disks() {
      return refused();
    }

    @Override
    public CompletionStage<List<CopysetPlacement>> copysets() {
      return refused();
    }

    @Override
    public CompletionStage<Leader> leader() {
      return asked.get() + 1 >= leadsFromAsk
          ? CompletableFuture.completedFuture(Samples.LEADER)
          : refused();
    }
  }

  @Test
  void closingEndsACallThatIsUnderWay() throws Exception {
    try (Socket deaf = new Socket()) {
      deaf.bind(new InetSocketAddress("127.0.0.1", 0));
      MdsClient client =
          new MdsClient(
              List.of(new HostAndPort("127.0.0.1", deaf.getLocalPort())),
              identity(Role.CLI),
              MdsClientConfig.defaults().withCallTimeout(Duration.ofHours(1)));
      var call = client.inspection().status();
      client.close();
      assertThat(failure(call)).isNotNull();
    }
  }

  @Test
  void aRestartedServerGetsANewHandshake() throws Exception {
    ControlServer first = ControlServer.start(ANY_PORT, identity(Role.MDS), fake.mds());
    HostAndPort address = first.address();
    ClusterInspection inspection = client(identity(Role.CLI), address).inspection();
    assertThat(get(inspection.status())).isEqualTo(Samples.STATUS);
    first.close();
    opened(ControlServer.start(address, identity(Role.MDS), fake.mds()));
    assertThat(get(inspection.status())).isEqualTo(Samples.STATUS);
  }

  @Test
  @Tag("slow")
  void aServerThatWasAwayForLongIsFoundSoonAfterItIsBack() throws Exception {
    ControlServer first = ControlServer.start(ANY_PORT, identity(Role.MDS), fake.mds());
    HostAndPort address = first.address();
    MdsClientConfig impatient = MdsClientConfig.defaults().withCallTimeout(Duration.ofMillis(200));
    ClusterInspection inspection =
        opened(new MdsClient(List.of(address), identity(Role.CLI), impatient)).inspection();
    first.close();
    // With gRPC's own backoff, 20 connection attempts would take more than ten minutes.
    long end = System.nanoTime() + Duration.ofMinutes(1).toNanos();
    AtomicInteger attempts = new AtomicInteger();
    Thread closer;
    try (ServerSocket broken =
        new ServerSocket(address.port(), 50, InetAddress.getByName(address.host()))) {
      closer = Thread.ofVirtual().start(() -> closeEveryConnection(broken, attempts));
      while (attempts.get() < 20) {
        assertThat(System.nanoTime()).as("after %s connection attempts", attempts).isLessThan(end);
        assertThat(failure(inspection.status()).code())
            .isIn(ErrorCode.UNAVAILABLE, ErrorCode.UNKNOWN_OUTCOME);
      }
    }
    closer.join();
    opened(ControlServer.start(address, identity(Role.MDS), fake.mds()));
    long back = System.nanoTime();
    boolean answered = false;
    while (!answered) {
      assertThat(System.nanoTime()).as("the server is found again").isLessThan(end);
      CompletionStage<?> status = inspection.status();
      answered = status.handle((value, error) -> error == null).toCompletableFuture().get();
    }
    System.out.printf(
        "the MDS was found %d ms after its restart%n", (System.nanoTime() - back) / 1_000_000);
  }

  private static void closeEveryConnection(ServerSocket server, AtomicInteger count) {
    try {
      while (true) {
        server.accept().close();
        count.incrementAndGet();
      }
    } catch (IOException e) {
      assertThat(server.isClosed()).as(e.toString()).isTrue();
    }
  }
}
