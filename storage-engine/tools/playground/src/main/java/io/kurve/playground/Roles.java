package io.kurve.playground;

import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.unit.ChunkserverHeap;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The processes of a playground: their names, ports and arguments. Ports follow each other from the
 * base port, three for each process: the first MDS, chunkservers, hosts, other MDS, etcd, the
 * metaserver.
 */
final class Roles {
  /**
   * One process as it is to be started; a keeper has no ports but its host's.
   *
   * @param javaFlags those that depend on this playground; {@link JavaFlags} has the others
   */
  record Spec(
      String role,
      String name,
      HostAndPort address,
      HostAndPort metrics,
      Path store,
      List<String> arguments,
      List<String> javaFlags) {}

  static final String ETCD = "etcd";
  static final String MDS = "mds";
  static final String VOLUME_HOST = "volume-host";
  static final String KEEPER = "keeper";

  private static final String LOOPBACK = "127.0.0.1";
  private static final int PORTS_EACH = 3;

  private final Layout layout;
  private final Settings settings;
  private final ServerArguments arguments;

  Roles(Layout layout, Settings settings) {
    this.layout = layout;
    this.settings = settings;
    this.arguments = new ServerArguments(layout, settings);
  }

  /** How many ports a playground of this shape needs, from its base port. */
  static int ports(Settings.Shape shape) {
    return PORTS_EACH
        * (shape.mds() + shape.allDisks() + shape.hosts() + (shape.etcd() ? 1 : 0) + 1);
  }

  /** Which host a keeper starts. */
  static String hostOf(String keeper) {
    return "host" + keeper.substring(keeper.indexOf('-'));
  }

  List<HostAndPort> mdsAddresses() {
    return IntStream.rangeClosed(1, settings.shape().mds()).mapToObj(this::mdsAddress).toList();
  }

  private HostAndPort mdsAddress(int number) {
    return port(mdsPlace(number), 0);
  }

  /** The others come after all that was there when there was only one. */
  private int mdsPlace(int number) {
    return number == 1 ? 0 : settings.disks() + settings.hosts() + number - 1;
  }

  List<Spec> all() {
    List<Spec> all = new ArrayList<>(etcd());
    all.addAll(mds());
    all.addAll(chunkservers());
    for (Spec host : hosts()) {
      all.add(keeperOf(host));
      all.add(host);
    }
    all.add(metaserver());
    return all;
  }

  /** Starts that host, and holds its devices while another one takes its place. */
  Spec keeperOf(Spec host) {
    String name = KEEPER + host.name().substring(host.name().indexOf('-'));
    return new Spec(
        KEEPER,
        name,
        host.address(),
        host.metrics(),
        host.store(),
        arguments.keeper(name, host.name()),
        List.of());
  }

  List<Spec> etcd() {
    if (!settings.shape().etcd()) {
      return List.of();
    }
    String name = "etcd-1";
    HostAndPort metrics = etcdPort(2);
    return List.of(
        new Spec(
            ETCD,
            name,
            etcdPort(0),
            metrics,
            layout.etcdData(name),
            EtcdServer.arguments(layout.etcdData(name), List.of(etcdPort(0), etcdPort(1), metrics)),
            List.of()));
  }

  private HostAndPort etcdPort(int which) {
    return port(settings.disks() + settings.hosts() + settings.shape().mds(), which);
  }

  List<Spec> mds() {
    return IntStream.rangeClosed(1, settings.shape().mds()).mapToObj(this::mds).toList();
  }

  /** The arguments that name it. */
  List<String> metastore() {
    return settings.shape().etcd()
        ? List.of("--metastore", "etcd:" + etcdPort(0))
        : List.of("--data-dir", layout.metadata("mds-1").toString());
  }

  private Spec mds(int number) {
    String name = "mds-" + number;
    HostAndPort metrics = port(mdsPlace(number), 1);
    return new Spec(
        MDS,
        name,
        mdsAddress(number),
        metrics,
        settings.shape().etcd() ? layout.etcdData("etcd-1") : layout.metadata(name),
        arguments.mds(name, metastore(), mdsAddress(number), metrics),
        List.of());
  }

  List<Spec> chunkservers() {
    return IntStream.rangeClosed(1, settings.disks()).mapToObj(this::chunkserver).toList();
  }

  private Spec chunkserver(int number) {
    String name = "chunkserver-" + number;
    return new Spec(
        "chunkserver",
        name,
        port(number, 0),
        port(number, 2),
        layout.disk(name),
        arguments.chunkserver(
            name,
            number,
            mdsAddresses(),
            List.of(port(number, 0), port(number, 1), port(number, 2))),
        List.of(heap(), carriers()));
  }

  private String heap() {
    return "-Xmx" + (ChunkserverHeap.bytesFor(settings.diskBytes()) >> 20) + "m";
  }

  /**
   * Chunkservers share this machine: with more carriers than their part of its cores they only wake
   * each other.
   */
  private String carriers() {
    return "-Djdk.virtualThreadScheduler.parallelism="
        + Math.ceilDiv(Runtime.getRuntime().availableProcessors(), settings.disks());
  }

  Spec metaserver() {
    String name = "metaserver-1";
    int place = ports(settings.shape()) / PORTS_EACH - 1;
    return new Spec(
        "metaserver",
        name,
        port(place, 0),
        port(place, 1),
        layout.process(name),
        arguments.metaserver(name, mdsAddresses(), port(place, 0), port(place, 1)),
        List.of());
  }

  List<Spec> hosts() {
    return IntStream.rangeClosed(1, settings.hosts()).mapToObj(this::host).toList();
  }

  private Spec host(int number) {
    String name = "host-" + number;
    HostAndPort metrics = port(settings.disks() + number, 0);
    return new Spec(
        VOLUME_HOST,
        name,
        metrics,
        metrics,
        layout.run(name),
        arguments.volumeHost(name, mdsAddresses(), metrics),
        List.of());
  }

  private HostAndPort port(int process, int which) {
    return new HostAndPort(LOOPBACK, settings.basePort() + PORTS_EACH * process + which);
  }
}
