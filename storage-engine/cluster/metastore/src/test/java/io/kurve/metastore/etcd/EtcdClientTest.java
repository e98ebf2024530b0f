package io.kurve.metastore.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.Event;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.metastore.MetaStore;
import io.kurve.core.metastore.MetaStore.Change;
import io.kurve.core.metastore.MetaStore.MetaStoreUnavailable;
import io.kurve.core.metastore.MetaStore.WatchListener;
import io.kurve.core.metastore.Outcome;
import io.kurve.core.metastore.Transaction;
import io.kurve.core.metastore.Transaction.Put;
import io.kurve.core.time.SystemRandom;
import io.kurve.metastore.etcd.EtcdAccess.Login;
import io.kurve.metastore.etcd.EtcdAccess.Tls;
import io.kurve.metastore.etcd.ScriptedEtcd.WatchStream;
import io.kurve.testkit.network.SlowRelay;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The defaults of jetcd and gRPC that would break the store's contract are off (ADR 025). */
@Tag("slow")
final class EtcdClientTest {
  private static final Duration GENEROUS = Duration.ofSeconds(30);
  private static final Duration SHORT = Duration.ofMillis(500);
  private static final Optional<Login> LOGIN = Optional.of(new Login("kurve", "secret"));
  private static final Status EXPIRED_TOKEN =
      Status.UNAUTHENTICATED.withDescription("etcdserver: invalid auth token");

  @TempDir Path directory = Path.of("");
  private final List<AutoCloseable> open = new ArrayList<>();

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable each : open.reversed()) {
      each.close();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"UNAVAILABLE", "DEADLINE_EXCEEDED", "INTERNAL", "UNKNOWN"})
  void aFailedTransactionIsNotSentAgain(Status.Code code) throws Exception {
    ScriptedEtcd first = scripted();
    ScriptedEtcd second = scripted();
    MetaStore store = store(LOGIN, first.address(), second.address());
    first.failNextTransaction(code.toStatus());

    assertThat(put(store, "a")).isInstanceOf(Outcome.Unknown.class);
    assertThat(put(store, "b")).isInstanceOf(Outcome.Applied.class);

    assertThat(first.transactions.get() + second.transactions.get()).isEqualTo(2);
  }

  @Test
  void aTransactionWithoutAResponseIsNotSentAgain() throws Exception {
    ScriptedEtcd first = scripted();
    ScriptedEtcd second = scripted();
    // Loads the classes, so that the short deadline below is spent waiting for the member.
    assertThat(put(store(LOGIN, scripted().address()), "a")).isInstanceOf(Outcome.Applied.class);
    MetaStore store =
        store(Duration.ofSeconds(3), Optional.empty(), LOGIN, first.address(), second.address());
    first.ignoreNextTransaction();

    assertThat(put(store, "a")).isInstanceOf(Outcome.Unknown.class);
    assertThat(put(store, "b")).isInstanceOf(Outcome.Applied.class);

    assertThat(first.transactions).hasValue(1);
    assertThat(second.transactions).hasValue(1);
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "false, true", "true, true"})
  @Tag("long")
  void aConnectionMayTakeLongerThanACall(boolean watching, boolean withLogin) throws Exception {
    ScriptedEtcd etcd = scripted();
    HostAndPort slow = delayed(etcd, SHORT.multipliedBy(3));
    MetaStore store =
        store(SHORT, Optional.empty(), LOGIN.filter(_ -> withLogin), slow, slow, slow);
    if (watching) {
      open.add(store.watch("", 5, new Events()));
      assertThat(etcd.nextWatch().startRevision()).isEqualTo(5);
    }

    assertThat(respondsEventually(store)).isTrue();
  }

  @Test
  void anUnresponsiveMemberIsSkippedEvenAfterAllHaveTimedOut() throws Exception {
    ScriptedEtcd etcd = scripted();
    HostAndPort frozen = delayed(etcd, Duration.ofHours(1));
    HostAndPort slow = delayed(etcd, SHORT.multipliedBy(3));
    MetaStore store = store(SHORT, Optional.empty(), Optional.empty(), frozen, slow, slow);

    assertThat(respondsEventually(store)).isTrue();
  }

  @Test
  void timeoutsBetweenAnswersOpenNoFurtherConnections() throws Exception {
    ScriptedEtcd etcd = scripted();
    MetaStore store = store(LOGIN, etcd.address(), etcd.address());

    for (int i = 0; i < 8; i++) {
      etcd.failNextTransaction(Status.DEADLINE_EXCEEDED);
      assertThat(put(store, "a")).isInstanceOf(Outcome.Unknown.class);
      assertThat(put(store, "b")).isInstanceOf(Outcome.Applied.class);
    }

    assertThat(etcd.logins).as("each connection logs in once").hasValue(2);
  }

  private HostAndPort delayed(ScriptedEtcd etcd, Duration delay) throws Exception {
    SlowRelay relay = new SlowRelay(etcd.address().port(), delay);
    open.add(relay);
    return relay.address();
  }

  private static boolean respondsEventually(MetaStore store) {
    return Stream.generate(() -> store.get("a").handle((_, failure) -> failure == null))
        .limit(60)
        .anyMatch(responded -> responded.toCompletableFuture().join());
  }

  @Test
  void aTransactionRefusedForItsTokenIsSentOnceMoreAfterANewLogin() throws Exception {
    ScriptedEtcd etcd = scripted();
    MetaStore store = store(LOGIN, etcd.address());

    etcd.failNextTransaction(EXPIRED_TOKEN);
    assertThat(put(store, "a")).isInstanceOf(Outcome.Applied.class);
    assertThat(etcd.logins).hasValue(2);

    etcd.failNextTransaction(EXPIRED_TOKEN);
    etcd.failNextTransaction(EXPIRED_TOKEN);
    assertThat(put(store, "b")).isInstanceOf(Outcome.Unknown.class);
    assertThat(etcd.transactions).hasValue(4);
  }

  @Test
  void aMemberThatIsDownAtLoginIsPassedOver() throws Exception {
    ScriptedEtcd down = scripted();
    HostAndPort address = down.address();
    MetaStore store = store(LOGIN, address, scripted().address());
    down.close();

    assertThatThrownBy(() -> await(store.get("a")))
        .hasCauseInstanceOf(MetaStoreUnavailable.class)
        .hasMessageContaining("Connection refused")
        .hasMessageContaining("etcd at " + address);
    assertThat(put(store, "a")).isInstanceOf(Outcome.Applied.class);
  }

  @Test
  void ruleS16AMemberWhoseProxyHangsUpIsPassedOver() throws Exception {
    ScriptedEtcd first = scripted();
    ScriptedEtcd second = scripted();
    MetaStore store = store(LOGIN, first.address(), second.address());
    first.failNextTransaction(Status.UNKNOWN.withDescription("channel closed"));

    assertThat(put(store, "a")).isInstanceOf(Outcome.Unknown.class);
    assertThat(put(store, "b")).isInstanceOf(Outcome.Applied.class);

    assertThat(second.transactions).hasValue(1);
  }

  @Test
  void aWatchThatEtcdCancelsLeavesNoStreamOpen() throws Exception {
    ScriptedEtcd etcd = scripted();
    Events events = new Events();
    open.add(store(Optional.empty(), etcd.address()).watch("", 5, events));

    WatchStream stream = etcd.nextWatch();
    stream.responses().onNext(confirmation(100));
    stream
        .responses()
        .onNext(
            WatchResponse.newBuilder()
                .setHeader(ScriptedEtcd.header(100))
                .setCanceled(true)
                .setCompactRevision(50)
                .build());

    assertThat(await(events.lost)).contains("revision 50");
    assertThat(Status.fromThrowable(await(stream.canceledByClient())).getCode())
        .isEqualTo(Status.Code.CANCELLED);
  }

  /** jetcd would resume at 100, the revision of the confirmation. */
  @Test
  void aWatchThatBreaksWhileCatchingUpResumesAtItsFirstUndeliveredEvent() throws Exception {
    ScriptedEtcd etcd = scripted();
    Events events = new Events();
    open.add(store(Optional.empty(), etcd.address()).watch("", 5, events));

    WatchStream first = etcd.nextWatch();
    first.responses().onNext(confirmation(100));
    first.responses().onError(Status.UNAVAILABLE.asRuntimeException());
    WatchStream second = etcd.nextWatch();
    second.responses().onNext(confirmation(100));
    second.responses().onNext(event(7));
    second.responses().onCompleted();
    WatchStream third = etcd.nextWatch();

    assertThat(List.of(first, second, third))
        .extracting(WatchStream::startRevision)
        .containsExactly(5L, 5L, 8L);
    assertThat(events.changes).extracting(Change::revision).containsExactly(7L);
  }

  @Test
  void aWatchDeliversEachEventOnceAcrossRestartsOfItsMember() throws Exception {
    EtcdProcess etcd = process("http");
    Events events = new Events();
    MetaStore watching = store(Optional.empty(), etcd.client());
    open.add(watching.watch("", 0, events));
    List<String> written = new ArrayList<>(List.of("first"));
    assertThat(put(watching, "first")).isInstanceOf(Outcome.Applied.class);

    for (int restart = 0; restart < 2; restart++) {
      etcd.kill();
      etcd.startAgain();
      MetaStore writer = store(Optional.empty(), etcd.client());
      for (int i = 0; i < 20; i++) {
        written.add(restart + "/" + i);
        assertThat(put(writer, written.getLast())).isInstanceOf(Outcome.Applied.class);
      }
    }

    for (String key : written) {
      assertThat(events.changes.poll(60, TimeUnit.SECONDS)).extracting(Change::key).isEqualTo(key);
    }
    assertThat(events.lost).isNotDone();
  }

  @Test
  void aPageMayExceedGrpcsDefaultLimitOf4MiB() throws Exception {
    MetaStore store = store(Optional.empty(), process("http").client());
    for (int i = 0; i < 5; i++) {
      Put large = new Put("key" + i, Bytes.copyOf(new byte[1 << 20]));
      assertThat(await(store.commit(new Transaction(List.of(), List.of(large)))))
          .isInstanceOf(Outcome.Applied.class);
    }

    assertThat(await(store.scan("", "", 10, 0)).entries()).hasSize(5);
  }

  @Test
  void theCertificateMustNameTheHostOfTheMember() throws Exception {
    Certificate server = Certificate.create(directory, "server");
    HostAndPort byAddress =
        process("https", "--cert-file=" + server.certificate(), "--key-file=" + server.key())
            .client();
    HostAndPort byName = new HostAndPort("localhost", byAddress.port());
    Optional<Tls> tls = Optional.of(new Tls(server.certificate(), Optional.empty()));

    assertThat(await(store(GENEROUS, tls, Optional.empty(), byAddress).get("a"))).isEmpty();
    assertThatThrownBy(() -> await(store(GENEROUS, tls, Optional.empty(), byName).get("a")))
        .hasMessageContaining("No name matching localhost");
  }

  @Test
  void theProxyOfTheJvmIsNotUsed() throws Exception {
    ScriptedEtcd etcd = scripted();
    ScriptedEtcd notAProxy = scripted();
    ProxySelector before = ProxySelector.getDefault();
    open.add(() -> ProxySelector.setDefault(before));
    ProxySelector.setDefault(
        ProxySelector.of(new InetSocketAddress("127.0.0.1", notAProxy.address().port())));

    assertThat(put(store(Optional.empty(), etcd.address()), "a"))
        .isInstanceOf(Outcome.Applied.class);
  }

  @Test
  void anIpv6AddressMayHaveBracketsOrNot() {
    for (String host : List.of("::1", "[::1]")) {
      URI target = URI.create(DirectDnsResolverProvider.target(new HostAndPort(host, 2379)));
      assertThat(target.getPath()).isEqualTo("/[::1]:2379");
    }
  }

  /** jetcd registers resolvers with the same priority as gRPC's own. */
  @Test
  void otherGrpcChannelsStillResolveByDns() {
    assertThat(NameResolverRegistry.getDefaultRegistry().asFactory().getDefaultScheme())
        .isEqualTo("dns");
  }

  @Test
  void closingEndsWatchesAndNeitherJetcdNorVertxHasStartedAThread() throws Exception {
    ScriptedEtcd etcd = scripted();
    MetaStore store = store(LOGIN, etcd.address());
    Events events = new Events();
    open.add(store.watch("", 1, events));
    etcd.nextWatch().responses().onError(Status.UNAVAILABLE.asRuntimeException());
    etcd.nextWatch().responses().onNext(confirmation(1));
    assertThat(put(store, "a")).isInstanceOf(Outcome.Applied.class);
    assertThat(Thread.getAllStackTraces().keySet())
        .extracting(Thread::getName)
        .noneMatch(name -> name.startsWith("jetcd") || name.startsWith("vert"));

    store.close();

    assertThat(await(events.lost)).isNotBlank();
    assertThat(put(store, "b")).isInstanceOf(Outcome.Unknown.class);
    assertThat(etcd.transactions).hasValue(1);
  }

  private static WatchResponse confirmation(long revision) {
    return WatchResponse.newBuilder()
        .setHeader(ScriptedEtcd.header(revision))
        .setCreated(true)
        .build();
  }

  private static WatchResponse event(long revision) {
    KeyValue.Builder written =
        KeyValue.newBuilder().setKey(ByteString.copyFromUtf8("a/key")).setModRevision(revision);
    return WatchResponse.newBuilder()
        .setHeader(ScriptedEtcd.header(100))
        .addEvents(Event.newBuilder().setKv(written))
        .build();
  }

  private ScriptedEtcd scripted() throws Exception {
    ScriptedEtcd etcd = new ScriptedEtcd();
    open.add(etcd);
    return etcd;
  }

  private EtcdProcess process(String scheme, String... options) throws Exception {
    EtcdProcess etcd = EtcdProcess.start(directory, scheme, List.of(options));
    open.add(etcd);
    return etcd;
  }

  private MetaStore store(Optional<Login> login, HostAndPort... members) throws Exception {
    return store(GENEROUS, Optional.empty(), login, members);
  }

  private MetaStore store(
      Duration callTimeout, Optional<Tls> tls, Optional<Login> login, HostAndPort... members)
      throws Exception {
    MetaStore store =
        EtcdMetaStore.open(
            new EtcdAccess(List.of(members), "a/", callTimeout, 1000, tls, login),
            new SystemRandom());
    open.add(store);
    return store;
  }

  private static Outcome put(MetaStore store, String key) throws Exception {
    return await(
        store.commit(new Transaction(List.of(), List.of(new Put(key, Bytes.ofText("value"))))));
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  private static final class Events implements WatchListener {
    final BlockingQueue<Change> changes = new LinkedBlockingQueue<>();
    final CompletableFuture<String> lost = new CompletableFuture<>();

    @Override
    public void changed(List<Change> delivered, long revision) {
      changes.addAll(delivered);
    }

    @Override
    public void lost(String why) {
      lost.complete(why);
    }
  }
}
