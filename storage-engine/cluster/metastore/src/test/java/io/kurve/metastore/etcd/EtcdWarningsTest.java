package io.kurve.metastore.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.metastore.MetaStore;
import io.kurve.core.metastore.MetaStore.Warning;
import io.kurve.core.metastore.Transaction;
import io.kurve.core.metastore.Transaction.LeaseId;
import io.kurve.core.metastore.Transaction.Put;
import io.kurve.core.time.SystemRandom;
import io.kurve.metastore.etcd.EtcdAccess.Own;
import io.kurve.metastore.etcd.EtcdAccess.Tls;
import io.kurve.testkit.log.Conditions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An etcd that is going to be full says so first (ADR 069). */
@Tag("slow")
final class EtcdWarningsTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final int HISTORY = 2;

  @TempDir Path directory = Path.of("");

  /** The etcd of Debian 12 still lets everyone compact, hence the scripted one. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRefusedCompactionIsAWarningUntilSomebodyCompacts(boolean etcdItself) throws Exception {
    try (ScriptedEtcd etcd = new ScriptedEtcd();
        MetaStore store = store(etcd.address(), Optional.empty())) {
      etcd.compactions = Status.PERMISSION_DENIED.withDescription("etcdserver: permission denied");
      for (int i = 0; i < 2 * HISTORY; i++) {
        put(store, "key", "value");
      }
      Warning warning = awaitWarning(store);
      assertThat(warning.kind()).isEqualTo(Warning.Kind.NOT_COMPACTED);
      assertThat(warning.text()).contains("permission denied");
      assertThat(warning.remedy()).contains("--auto-compaction-retention=2");

      if (etcdItself) {
        etcd.reads = Status.OUT_OF_RANGE.withDescription("required revision has been compacted");
      } else {
        etcd.compactions = Status.OK;
      }
      var _ = store.keepAlive(new LeaseId(1));
      Conditions.await("the warning ends", PATIENCE, () -> store.warnings().isEmpty());
    }
  }

  @Test
  void aDatabaseNearItsQuotaIsAWarning() throws Exception {
    Certificate own = Certificate.create(directory, "server");
    Optional<Tls> tls =
        Optional.of(new Tls(own.certificate(), Optional.of(new Own(own.certificate(), own.key()))));
    List<String> options =
        List.of(
            "--quota-backend-bytes=1048576",
            "--enable-grpc-gateway=false",
            "--cert-file=" + own.certificate(),
            "--key-file=" + own.key(),
            "--client-cert-auth",
            "--trusted-ca-file=" + own.certificate());
    try (EtcdProcess etcd = EtcdProcess.start(directory, "https", options);
        EtcdMembers members = new EtcdMembers(access(etcd.client(), tls));
        MetaStore store = store(etcd.client(), tls)) {
      EtcdQuota quota = new EtcdQuota(List.of(etcd.client()), members.tls());
      put(store, "small", "value");
      quota.measure();
      assertThat(quota.warning()).isEmpty();

      put(store, "large", "x".repeat(900_000));
      Conditions.await(
          "etcd has written it to its database",
          PATIENCE,
          () -> {
            quota.measure();
            return quota.warning().isPresent();
          });
      var _ = store.keepAlive(new LeaseId(1));

      Warning warning = awaitWarning(store);
      assertThat(warning.kind()).isEqualTo(Warning.Kind.NEAR_QUOTA);
      assertThat(warning.text()).contains(etcd.client().toString(), "of its quota of 1 MiB");
    }
  }

  private static Warning awaitWarning(MetaStore store) {
    Conditions.await("a warning", PATIENCE, () -> !store.warnings().isEmpty());
    return store.warnings().getFirst();
  }

  private static EtcdAccess access(HostAndPort member, Optional<Tls> tls) {
    return new EtcdAccess(List.of(member), "a/", PATIENCE, HISTORY, tls, Optional.empty());
  }

  private static MetaStore store(HostAndPort member, Optional<Tls> tls) throws IOException {
    return EtcdMetaStore.open(access(member, tls), new SystemRandom());
  }

  private static void put(MetaStore store, String key, String value) {
    Transaction write = new Transaction(List.of(), List.of(new Put(key, Bytes.ofText(value))));
    var _ = store.commit(write).toCompletableFuture().join();
  }
}
