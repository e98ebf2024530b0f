package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.metadata.FailureDomain;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.VolumePolicy;
import io.kurve.metastore.etcd.EtcdAccess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MdsArgumentsTest {
  private static MdsArguments parse(String line) {
    List<String> all =
        new ArrayList<>(
            List.of("--cluster-id", TestCluster.CLUSTER.toString(), "--key-file", "cluster.key"));
    all.addAll(List.of(line.split(" ")));
    return MdsArguments.parse(all);
  }

  @Test
  void theEmbeddedStoreIsAFolder() {
    assertThat(parse("--data-dir there").metastore())
        .isEqualTo(new MdsArguments.Metastore.Embedded(Path.of("there")));
  }

  @Test
  void itListensOnLoopbackUnlessItIsTold() {
    MdsArguments.Place place = parse("--data-dir there").place();
    assertThat(List.of(place.listen().host(), place.metrics().host())).containsOnly("127.0.0.1");
  }

  @Test
  void theGracePeriodHasAUnit() {
    assertThat(parse("--data-dir there --grace 15m").repair().grace())
        .isEqualTo(Duration.ofMinutes(15));
    assertThat(parse("--data-dir there").repair().grace()).isEqualTo(Duration.ofMinutes(10));
  }

  @Test
  void etcdHasMembersAndKeysToItsDoor() {
    MdsArguments read =
        parse(
            "--metastore etcd:a:1,b:2 --etcd-ca ca --etcd-cert c --etcd-key k --etcd-login l"
                + " --advertise mds-2:7400");
    assertThat(read.metastore())
        .isEqualTo(
            new MdsArguments.Metastore.Etcd(
                List.of(new HostAndPort("a", 1), new HostAndPort("b", 2)),
                Optional.of(
                    new EtcdAccess.Tls(
                        Path.of("ca"),
                        Optional.of(new EtcdAccess.Own(Path.of("c"), Path.of("k"))))),
                Optional.of(Path.of("l")),
                "kurve/"));
    assertThat(read.place().advertised()).contains(new HostAndPort("mds-2", 7400));
  }

  @Test
  void theKeysCanHaveAnotherPrefix() {
    assertThat(parse("--metastore etcd:a:1 --etcd-prefix /team/").metastore())
        .isEqualTo(
            new MdsArguments.Metastore.Etcd(
                List.of(new HostAndPort("a", 1)), Optional.empty(), Optional.empty(), "/team/"));
  }

  @Test
  void bootstrapHasDefaults() {
    assertThat(parse("--data-dir d --bootstrap").bootstrap())
        .contains(
            new MdsArguments.Bootstrap(3, 3, 16, FailureDomain.SERVER, VolumePolicy.STANDARD));
    assertThat(parse("--data-dir d --bootstrap --overcommit 1.5 --retention 0").bootstrap())
        .map(MdsArguments.Bootstrap::policy)
        .contains(new VolumePolicy(150, Duration.ZERO));
  }

  @Test
  void theOptionsOfBootstrapAreIgnoredWithoutIt() {
    assertThat(parse("--data-dir d --replicas many").bootstrap()).isEmpty();
  }

  @Test
  void theLastValueWins() {
    assertThat(parse("--data-dir d --port x --port 2").place().listen().port()).isEqualTo(2);
  }

  @Test
  void aStoreIsNamedWithoutAKeyFile() {
    assertThat(
            MdsArguments.store(
                List.of("--data-dir", "d", "--cluster-id", TestCluster.CLUSTER.toString())))
        .isEqualTo(
            new MdsArguments.ClusterStore(
                new MdsArguments.Metastore.Embedded(Path.of("d")), TestCluster.CLUSTER));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          --port 1                                        | --data-dir is missing
          --metastore etcd:a:1 --data-dir d               | --data-dir is for the embedded
          --metastore zookeeper:a:1                       | is not etcd:HOST:PORT
          --metastore etcd:a                              | 'a' is not host:port
          --metastore etcd:a:1, --port 7                  | '' is not host:port
          --data-dir d --etcd-login l                     | --etcd-login is for --metastore
          --metastore etcd:a:1 --etcd-cert c --etcd-ca ca | belong together
          --metastore etcd:a:1 --etcd-cert c --etcd-key k | needs --etcd-ca
          --metastore etcd:a:1 --port 0                   | needs --advertise
          --data-dir d --grace 600                        | '600' is not a duration
          --data-dir d --grace 100ms                      | less than 1s
          --data-dir d --bootstrap --replicas 8           | not a number from 1 to 7
          --data-dir d --bootstrap --overcommit 500       | is not between
          --data-dir d --cluster-id x                     | not a UUID
          """)
  void whatDoesNotFitIsNamed(String line, String why) {
    assertThatThrownBy(() -> parse(line)).hasMessageContaining(why);
  }
}
