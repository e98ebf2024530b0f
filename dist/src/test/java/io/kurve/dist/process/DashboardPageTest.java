package io.kurve.dist.process;

import static io.kurve.dist.process.SampleCluster.flow;
import static io.kurve.dist.process.SampleCluster.status;
import static io.kurve.dist.process.SampleCluster.volumeName;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.KurveException;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Claim;
import io.kurve.core.metadata.ClusterInspection.Activity;
import io.kurve.core.metadata.ClusterInspection.Health;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.IoLoad;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Rebuild;
import io.kurve.core.metadata.Snapshots.CloneOrigin;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The dashboard in Chromium, on an MDS with prepared answers. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class DashboardPageTest {
  private static final String VOLUME_ROWS = "#volumes tbody tr";
  private static final Rebuild NO_REBUILD = new Rebuild(0, 0, 0, 0, 0, Optional.empty(), List.of());

  /** 28 fill the plots, for a screenshot in the README. */
  private static final int PLOTTED_POINTS = Integer.getInteger("kurve.dashboard.points", 2);

  private Browser browser;
  private CannedMds mds;
  private RunningDashboard dashboard;

  @BeforeAll
  void startBrowser() throws Exception {
    browser = new Browser();
  }

  @AfterAll
  void stopBrowser() throws Exception {
    browser.close();
  }

  @BeforeEach
  void start(@TempDir Path folder) throws Exception {
    mds = new CannedMds(folder);
    SampleCluster.install(mds);
    dashboard = new RunningDashboard(mds.clusterFile);
    browser.resize(1440, 900);
    browser.prefer("light");
  }

  @AfterEach
  void stop() throws Exception {
    try (CannedMds _ = mds;
        RunningDashboard _ = dashboard) {
      browser.open("about:blank");
      // Some tests make requests fail.
      assertThat(browser.errors())
          .allMatch(error -> error.matches(".*(ERR_CONNECTION_\\w+|403 .*)"));
    }
  }

  private void open() throws Exception {
    browser.open(dashboard.url.toString());
    awaitAllData();
  }

  private void awaitAllData() throws Exception {
    Deadline.await(
        "every section is current",
        () -> browser.texts(".note").size() == 8 && browser.text(".note").isBlank());
  }

  @Test
  void healthComesFirstAndEverySectionHasItsFacts() throws Exception {
    mds.answer(
        "status",
        status(
            Health.DEGRADED,
            new Reason(
                "DISK_FAILED",
                "nvme1 on node-3",
                "too many I/O errors",
                "see `dmesg`, then run `kurve disk remove cs-6`")));
    open();

    assertThat(browser.text("main > section:first-of-type"))
        .contains("Degraded", "DISK_FAILED", "nvme1 on node-3", "too many I/O errors");
    assertThat(browser.texts("#health code"))
        .containsExactly("dmesg", "kurve disk remove cs-6 --cluster " + mds.clusterFile);
    assertThat(browser.text("#capacity"))
        .contains("42 % used, 6 TiB of 14 TiB", "57 % reserved", "new volume 4 TiB");
    assertThat(browser.texts(".node"))
        .containsExactly(
            "node-3 1 of 2 disks online",
            "node-1 2 of 2 disks online",
            "node-2 1 of 1 disk online",
            "node-4 1 of 1 disk online");
    assertThat(browser.texts("#disks tbody tr").getFirst())
        .startsWith("nvme1 cs-6 node-3 default failed");
    assertThat(browser.texts(VOLUME_ROWS).getFirst())
        .startsWith(volumeName(1) + " shop/postgres-0 attached node-2 default 10 GiB 3.8 GiB");
    assertThat(browser.text("#file-systems tbody"))
        .contains("uploads mounted node-2", "64 GiB of 200 GiB");
    assertThat(browser.texts("#snapshots tbody tr").getLast())
        .isEqualTo("nightly-1 " + volumeName(1) + " shop/postgres-0 7 h ago 10 GiB 256 MiB");
    assertThat(browser.text("#backups tbody")).contains("shop/postgres-0 complete 7 h ago");
    assertThat(browser.text("#rebuilds"))
        .contains(
            "30 of 48 replicas",
            "380 MiB/s",
            "about 55 min left",
            "copyset-41 nvme1 on node-3 nvme0 on node-1");
    assertThat(browser.evaluate("document.querySelector('#rebuilds progress').position").asDouble())
        .isEqualTo(30.0 / 48);
    assertThat(mds.called).as("it only reads").isEqualTo(mds.answers.keySet());
    assertThat(
            browser.evaluate("performance.getEntriesByType('resource')").findValuesAsText("name"))
        .anyMatch(url -> url.endsWith("style.css"))
        .allMatch(url -> url.startsWith(dashboard.url.toString()));
  }

  @Test
  void itFollowsTheColourSchemeAndFitsANarrowWindow() throws Exception {
    String background = "getComputedStyle(document.body).backgroundColor";
    open();
    Deadline.await(
        "the plots have lines",
        () ->
            browser
                    .evaluate(
                        "document.querySelector('path.reads').getAttribute('d').split(/[ML]/).length")
                    .asInt()
                > PLOTTED_POINTS);
    String light = browser.evaluate(background).asText();
    browser.screenshotDownTo("#volumes", "overview");
    browser.screenshot("light");
    browser.prefer("dark");
    assertThat(browser.evaluate(background).asText()).isNotEqualTo(light);
    browser.screenshot("dark");
    browser.click("#theme [value=light]");
    open();
    assertThat(browser.evaluate(background).asText()).isEqualTo(light);

    browser.resize(420, 900);
    assertNoSidewaysScrolling();
    browser.screenshot("narrow");
  }

  private void assertNoSidewaysScrolling() throws Exception {
    assertThat(browser.evaluate("document.documentElement.scrollWidth - innerWidth").asInt())
        .isNotPositive();
  }

  @Test
  void aThousandVolumesCanBePagedSortedAndSearched() throws Exception {
    long begin = System.nanoTime();
    open();
    System.out.printf("1,000 volumes are shown after %d ms%n", Deadline.since(begin).toMillis());
    assertThat(browser.text("#volumes")).contains("1,000 volumes", "120 attached", "1–10 of 1,000");
    browser.click("#volumes .pager button:last-child");
    assertThat(browser.texts(VOLUME_ROWS))
        .hasSize(10)
        .first()
        .asString()
        .startsWith(volumeName(11));

    browser.click("#volumes [data-sort=Claim]");
    browser.click("#volumes [data-sort=Claim]");
    assertThat(browser.texts(VOLUME_ROWS).getFirst()).contains("shop/postgres-199");

    browser.type("#volumes input", "CACHE-199 ci/");
    assertThat(browser.texts(VOLUME_ROWS)).singleElement().asString().startsWith(volumeName(1000));
    mds.answer("status", status(Health.OK));
    browser.awaitText("h1", "Healthy");
    assertThat(browser.texts(VOLUME_ROWS)).as("after an update").hasSize(1);
    assertThat(browser.evaluate("document.activeElement.value").asText())
        .isEqualTo("CACHE-199 ci/");

    browser.type("#volumes input", "(.*");
    assertThat(browser.text("#volumes .empty")).isEqualTo("None of the 1,000 volumes matches.");
    browser.type("#volumes input", "");
    browser.click("#volumes .pager [value='1000']");
    assertThat(browser.texts(VOLUME_ROWS)).hasSize(SampleCluster.VOLUMES).doesNotHaveDuplicates();
  }

  @Test
  void aClickOnANodeListsOnlyItsDisks() throws Exception {
    mds.answer(
        "disks",
        List.of(SampleCluster.disk(1, "sda", "node-1"), SampleCluster.disk(2, "sdb", "node-10")));
    open();

    browser.click("[data-node=node-1]");
    assertThat(browser.texts("#disks tbody tr")).singleElement().asString().startsWith("sda");

    browser.click("[data-node=node-1]");
    assertThat(browser.texts("#disks tbody tr")).hasSize(2);
  }

  @Test
  void thePlotsShowTheClusterOrOneVolumeAndAStallIsNamed() throws Exception {
    IoLoad first = new IoLoad(flow(100, 4096, 0.001), flow(50, 1 << 20, 0.02), Duration.ZERO);
    IoLoad second = new IoLoad(flow(300, 4096, 0.005), IoLoad.Flow.NONE, Duration.ZERO);
    mds.answer(
        "activity",
        new Activity(
            Map.of(new VolumeId(1), first, new VolumeId(2), second), NO_REBUILD, Map.of()));
    open();
    assertThat(browser.texts(".legend"))
        .containsExactly(
            "Read 400/s Write 50/s", "Read 1.56 MiB/s Write 50 MiB/s", "Read 4 ms Write 20 ms");

    browser.click("[data-plot='2']");
    assertThat(browser.text("#io header")).contains("search/index-0");
    assertThat(browser.texts(".legend"))
        .containsExactly(
            "Read 300/s Write 0/s", "Read 1.17 MiB/s Write 0 B/s", "Read 5 ms Write –");

    IoLoad stalled = new IoLoad(IoLoad.Flow.NONE, IoLoad.Flow.NONE, Duration.ofSeconds(42));
    mds.answer("activity", new Activity(Map.of(new VolumeId(77), stalled), NO_REBUILD, Map.of()));
    browser.awaitText("#health", "no answer for 42 s");
    assertThat(browser.texts(VOLUME_ROWS).getFirst())
        .contains(volumeName(77), "I/O waiting for 42 s");
    assertThat(browser.text("#rebuilds")).contains("No replica is being rebuilt.");
  }

  @Test
  void namesAreShownAsText() throws Exception {
    String name = "</script><img src=x onerror=\"window.ran=1\">&amp;'${1}{{state}}<!--";
    VolumeUse volume = SampleCluster.volume(1, name, name);
    mds.answer(
        "status", status(Health.STALLED, new Reason("NEW_<b>CODE", name, name, "`" + name + "`")));
    mds.answer("disks", List.of(SampleCluster.disk(1, name, name)));
    mds.answer(
        "list",
        List.of(
            volume,
            SampleCluster.volume(2, "w".repeat(300), "__proto__"),
            SampleCluster.volume(3, "a\u202Eb\0", "节点")));
    mds.answer(
        "allProvisioned",
        List.of(new Provisioned(volume, Optional.empty(), false, 0, List.of(), Optional.of(name))));
    Claim.Backup failed = new Claim.Backup(name, Optional.empty(), Optional.of(name));
    mds.answer(
        "claims",
        new Claim.Listing(
            List.of(new Claim(new VolumeId(1), name, name, List.of(failed))),
            Optional.of(Duration.ZERO)));
    mds.answer("origins", Map.of(new VolumeId(1), new CloneOrigin(name, Optional.of(40))));
    mds.answer("listFileSystems", List.of(SampleCluster.fileSystem(name, name, Optional.of(name))));
    mds.answer("listSnapshots", List.of(SampleCluster.snapshot(1, name, name)));
    open();
    browser.click("[data-plot='1']");

    for (String section :
        List.of(
            "health",
            "disks",
            "io",
            "volumes",
            "file-systems",
            "snapshots",
            "backups",
            "rebuilds")) {
      assertThat(browser.text("#" + section)).as(section).contains(name);
    }
    assertThat(browser.text("#health"))
        .contains("Stalled", "NEW_<b>CODE", "File system failed", "Backup failed");
    assertThat(browser.text("#volumes")).contains("a\\u202eb\\u0000", "节点", "__proto__");
    assertThat(browser.texts("main :is(img, b, script)")).isEmpty();
    assertThat(browser.evaluate("'ran' in window").asBoolean()).isFalse();
    assertNoSidewaysScrolling();
    browser.screenshot("names");
  }

  @Test
  @Tag("long")
  void anMdsThatHangsMakesEverythingOutdatedUntilItAnswersAgain() throws Exception {
    mds.answer("status", status(Health.OK));
    open();
    mds.hung = true;
    long begin = System.nanoTime();
    browser.awaitText("h1", "The MDS does not answer");
    System.out.printf("a hung MDS is reported after %d ms%n", Deadline.since(begin).toMillis());

    assertThat(browser.text("#health"))
        .contains("MDS_UNREACHABLE", "What to do", "the cluster was healthy");
    assertThat(browser.text("#top")).contains("Unknown", "s old").doesNotContain("Healthy");
    assertThat(browser.texts(".note")).allMatch(note -> note.startsWith("Outdated, as of"));
    assertThat(browser.texts(".legend")).containsOnly("Read – Write –");
    assertThat(browser.texts(VOLUME_ROWS)).hasSize(10).allMatch(row -> row.endsWith("– – –"));
    browser.screenshot("outdated");

    mds.hung = false;
    awaitAllData();
    assertThat(browser.text("h1")).isEqualTo("Healthy");
  }

  @Test
  void withoutAnyMdsThePageOpensAndClaimsNothing() throws Exception {
    mds.close();
    browser.open(dashboard.url.toString());
    browser.awaitText("h1", "The MDS does not answer");

    assertThat(browser.text("#health")).contains("127.0.0.1:", "start it");
    assertThat(browser.texts(".note")).containsOnly("No data yet");
    assertThat(browser.text("main"))
        .doesNotContain("There are no", "No replica", "0 B", "NaN", "undefined");
    browser.screenshot("unreachable");
  }

  @Test
  @Tag("long")
  void aMissingLeaderIsNamedAsTheCause() throws Exception {
    mds.answers.put(
        "status",
        () -> {
          throw KurveException.notLeader(
              "no MDS leads", "check the metadata store", Optional.empty());
        });
    browser.open(dashboard.url.toString());

    browser.awaitText("#health", "no MDS leads What to do check the metadata store");
    assertThat(browser.text("h1")).isEqualTo("The MDS does not answer");
  }

  @Test
  void aLostDashboardIsNotBlamedOnTheCluster() throws Exception {
    open();
    dashboard.close();
    browser.awaitText("h1", "The dashboard does not answer");

    assertThat(browser.text("#health")).contains("the cluster was degraded (DISK_FAILED)");
    assertThat(browser.texts(".note")).allMatch(note -> note.startsWith("Outdated"));
  }

  @Test
  void aPartThatIsMissingOrOldIsNamedAndTheRestIsShown() throws Exception {
    mds.answers.remove("activity");
    mds.answers.remove("usage");
    mds.answer("claims", new Claim.Listing(List.of(), Optional.of(Duration.ofMinutes(10))));
    browser.open(dashboard.url.toString());
    browser.awaitText("#io .note", "this MDS has no activity — upgrade it");
    browser.awaitText("#volumes .note", "Used space: not known: this MDS has no usage");
    browser.awaitText("#volumes .note", "the operator last reported 10 min ago");

    assertThat(browser.text("h1")).isEqualTo("Degraded");
    assertThat(browser.texts(VOLUME_ROWS))
        .hasSize(10)
        .allMatch(row -> row.endsWith("10 GiB – – – –"));
  }

  @Test
  void aForeignSiteThatResolvesToLoopbackGetsNothing() throws Exception {
    browser.open("http://" + Browser.FOREIGN_HOST + ":" + dashboard.url.getPort() + "/");

    assertThat(browser.text("body")).startsWith("the Host header is foreign");
    assertThat(mds.called).isEmpty();
  }
}
