package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.BucketFault;
import io.kurve.core.metadata.ClusterInspection.ClusterStatus;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.HostReport;
import io.kurve.core.metadata.HostReport.CacheOff;
import io.kurve.core.metadata.HostReport.LostWrites;
import io.kurve.core.metadata.HostReport.StoreWait;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.object.Bucket;
import java.net.URL;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What volume hosts report appears in the status and in the file system's description. */
final class HostReportsTest {
  private static final String URL = "http://s3.example/b";

  private final TestCluster cluster = TestCluster.started(3, 4);
  private final FakeMetaserver metaserver = new FakeMetaserver(cluster, "m-1");
  private final FileSystems files = cluster.mds.services().fileSystems();

  @BeforeEach
  void create() {
    cluster.run(Duration.ofSeconds(6));
    cluster.await(
        files.createFileSystem(
            "r",
            new NewFileSystem(
                "home",
                1 << 30,
                Optional.of(Bucket.parse(URL)),
                CacheMode.THROUGH,
                Optional.empty())));
    cluster.run(Duration.ofSeconds(1));
  }

  @Test
  void aStalledBucketIsNamedWithTheHostsThatWait() {
    reportWait("a", Optional.empty());
    reportWait("b", Optional.empty());
    assertThat(onlyReason("OBJECT_STORE_UNAVAILABLE").text())
        .startsWith("hosts a, b have waited 25 s for bucket " + URL);

    report("a", Optional.empty(), Map.of(), Map.of());
    assertThat(problem()).startsWith("host b has waited 25 s for bucket " + URL);

    cluster.run(Duration.ofSeconds(30));
    assertThat(status().health()).as("after host b has stopped").isEqualTo(Health.OK);
  }

  @Test
  void anOutageIsOneReasonWithoutJavaNames() {
    String failure =
        "S3 at " + URL + ": GET a failed: java.net.SocketTimeoutException: Read timed out";
    metaserver.bucketFailure = Optional.of(failure);
    metaserver.bucketFault = Optional.of(BucketFault.UNAVAILABLE);
    cluster.run(Duration.ofSeconds(2));
    assertThat(onlyReason("OBJECT_STORE_UNAVAILABLE").text())
        .endsWith("failed: socket timeout: Read timed out");
    assertThat(problem()).contains("timed out").doesNotContain("Exception");

    reportWait(
        "a",
        Optional.of(
            new HostReport.Failure(Optional.of(BucketFault.UNAVAILABLE), failure, "start it")));
    assertThat(onlyReason("OBJECT_STORE_UNAVAILABLE").text())
        .contains("host a", "timed out")
        .doesNotContain("Exception");
  }

  @Test
  void keysThatOnlyOneHostLacksAreDenied() {
    reportWait(
        "a",
        Optional.of(
            new HostReport.Failure(
                Optional.of(BucketFault.DENIED), "any wording", "correct the keys")));
    assertThat(onlyReason("OBJECT_STORE_DENIED").cure()).isEqualTo("correct the keys");
  }

  @Test
  void lostWritesOutlastTheFileSystemAndARebootOfTheHost() {
    report("a", Optional.empty(), Map.of(), Map.of("home", new LostWrites(2, 2048)));
    assertThat(problem()).contains("2 KiB", "2 files", "host a", "/cache/lost/");

    cluster.await(
        files.deleteFileSystem(
            cluster.await(files.fileSystemByName("home")).id(), Optional.of(Duration.ZERO), true));
    cluster.run(Duration.ofMinutes(3));
    assertThat(onlyReason("FILE_SYSTEM_LOST_WRITES").object()).isEqualTo("home");

    report("a", Optional.empty(), Map.of(), Map.of());
    assertThat(status().health()).isEqualTo(Health.OK);
  }

  @Test
  void aCacheThatIsOffIsANoticeAndAFullDiskIsAReason() {
    report(
        "a",
        Optional.of(new CacheOff(48L << 30, 50L << 30, 20, false, List.of("home"))),
        Map.of(),
        Map.of());
    assertThat(status().health()).isEqualTo(Health.OK);
    assertThat(cluster.await(files.fileSystemNotices(Optional.of("home"))))
        .singleElement()
        .asString()
        .contains("cache is off on host a", "48 GiB", "--cache-free-percent", "cacheFreePercent");
    assertThat(cluster.await(files.fileSystemNotices(Optional.of("other")))).isEmpty();

    report(
        "a", Optional.of(new CacheOff(0, 1 << 30, 0, true, List.of("home"))), Map.of(), Map.of());
    assertThat(onlyReason("CACHE_DISK_FULL").object()).isEqualTo("a");
    assertThat(cluster.await(files.fileSystemNotices(Optional.empty())))
        .singleElement()
        .asString()
        .contains("--cache-free-size");
  }

  private void reportWait(String host, Optional<HostReport.Failure> failure) {
    report(
        host,
        Optional.empty(),
        Map.of("home", new StoreWait(Duration.ofSeconds(25), failure)),
        Map.of());
  }

  private void report(
      String host,
      Optional<CacheOff> cache,
      Map<String, StoreWait> waits,
      Map<String, LostWrites> lost) {
    cluster.await(files.reportHost(new HostReport(host, "/cache", cache, waits, lost)));
  }

  private String problem() {
    return cluster
        .await(files.fileSystemByName("home"))
        .report()
        .orElseThrow()
        .problem()
        .orElseThrow();
  }

  private Reason onlyReason(String code) {
    List<Reason> reasons = status().reasons();
    assertThat(reasons).extracting(Reason::code).containsExactly(code);
    return reasons.getFirst();
  }

  private ClusterStatus status() {
    return cluster.await(cluster.mds.services().inspection().status());
  }
}
