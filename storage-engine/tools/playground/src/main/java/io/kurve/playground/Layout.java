package io.kurve.playground;

import io.kurve.admin.ClusterFile;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Where a playground keeps what.
 *
 * <pre>
 *   D/playground.properties      what it was made with
 *   D/kurve.yaml, D/cluster.key  how to reach it
 *   D/tls/                       its CA and the roles' certificates, once it has had TLS
 *   D/master-keys/               the master keys, from then on too
 *   D/aws.properties             the AWS_* variables of its servers
 *   D/NAME/pid                   "pid start-time": whom to signal, and nobody else
 *   D/NAME/log, log.1, log.2     its log, the older parts numbered; they do not grow on
 *   D/NAME/out                   what it prints besides: why it did not start, its final log lines
 *   D/NAME/telemetry             the settings of its log and its traces
 *   D/NAME/ready                 written by the process when it serves
 *   D/mds-1/metadata/            the metadata store, or
 *   D/etcd-1/data/               that of all MDS
 *   D/chunkserver-N/disk         the store of one chunkserver
 *   D/host-N/run/                mounts of a volume host, its socket and its keeper's
 *   D/keeper-N/                  of the process that starts host-N
 *   D/shared/                    the mount of the file system of that name
 *   D/lock                       held by the command that changes something
 *   D/destroying                 its removal has begun
 *   D/born                       the cluster has been made: never again
 *   D/from-disks                 a recovery is pending; the lost disks and the accepted losses, one a line
 *   D/attachments                "volume host..." a line: what up attaches again
 *   D/attachments.lock           held while that is changed
 *   D/mounts, D/mounts.lock      the same for file systems
 * </pre>
 */
public record Layout(Path directory) {
  /** In a host's run folder; no longer than the host's own: there is a limit. */
  static final String KEEPER_SOCKET = "fd.sock";

  Path keyFile() {
    return directory.resolve("cluster.key");
  }

  public Path clusterFile() {
    return directory.resolve(ClusterFile.NAME);
  }

  Path tls() {
    return directory.resolve("tls");
  }

  public Path masterKeys() {
    return directory.resolve("master-keys");
  }

  Path s3Variables() {
    return directory.resolve("aws.properties");
  }

  Path process(String name) {
    return directory.resolve(name);
  }

  Path pidFile(String name) {
    return process(name).resolve("pid");
  }

  Path logFile(String name) {
    return process(name).resolve("log");
  }

  /** What there can be of a log and its process's output, the oldest first. */
  List<Path> logs(String name) {
    return Stream.of("log.2", "log.1", "log", "out").map(process(name)::resolve).toList();
  }

  Path outFile(String name) {
    return process(name).resolve("out");
  }

  Path telemetryFile(String name) {
    return process(name).resolve("telemetry");
  }

  Path readyFile(String name) {
    return process(name).resolve("ready");
  }

  Path metadata(String mds) {
    return process(mds).resolve("metadata");
  }

  Path etcdData(String etcd) {
    return process(etcd).resolve("data");
  }

  /** There once an MDS of this playground has served. */
  Path bootstrappedFile() {
    return directory.resolve("born");
  }

  Path disk(String chunkserver) {
    return process(chunkserver).resolve("disk");
  }

  Path run(String host) {
    return process(host).resolve("run");
  }

  public Path socket(String host) {
    return run(host).resolve("api.sock");
  }

  public Path keeperSocket(String host) {
    return run(host).resolve(KEEPER_SOCKET);
  }

  Path lockFile() {
    return directory.resolve("lock");
  }

  /** There from the beginning of its removal on. */
  Path destroyingFile() {
    return directory.resolve("destroying");
  }

  /** Where the file system of a new playground is mounted. */
  public Path shared() {
    return directory.resolve(PlaygroundMounts.EXAMPLE);
  }

  Path recoveryFile() {
    return directory.resolve("from-disks");
  }

  Path mounts() {
    return directory.resolve("mounts");
  }

  Path attachments() {
    return directory.resolve("attachments");
  }
}
