package io.kurve.dist.process;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.admin.ClusterFile;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Claim;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.testkit.object.S3TestServer;
import io.kurve.testkit.volume.VolumeFixture;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** {@code kurve dashboard} as a process, in Chromium, on a real cluster. */
@ExtendWith(SharedPlayground.class)
@Order(SharedPlayground.ORDER)
@Tag("long")
final class DashboardIT {
  private static final Pattern URL = Pattern.compile("http://127\\.0\\.0\\.1:\\d+/");

  private final TestPlayground playground;

  DashboardIT(TestPlayground playground) throws Exception {
    this.playground = playground;
    playground.upAgain();
  }

  @Test
  void itShowsRealIoAndBackupsAndOutlivesTheMds(@TempDir Path folder) throws Exception {
    try (S3TestServer s3 = S3TestServer.start(folder);
        TestVolumes volumes = new TestVolumes(playground);
        Browser browser = new Browser()) {
      String bucket = s3.createBucket("backups");
      Path device = volumes.create("watched", "--size", "64MiB");
      playground.json("snapshot", "create", "watched@first");
      playground.json("backup", "create", "watched@first", "--s3", bucket);
      Shell.Running dashboard = playground.start("dashboard", "--port", "0", "--s3", bucket);
      try {
        browser.open(urlOf(dashboard));
        browser.awaitText("#snapshots", "first watched");
        browser.awaitText("#backups", "first watched complete");
        showIo(browser, device);
        loseTheMds(browser);
        assertThat(browser.errors()).isEmpty();
      } finally {
        Shell.end(dashboard);
      }
    }
  }

  private static void showIo(Browser browser, Path device) throws Exception {
    browser.awaitText("#volumes", "watched");
    browser.type("#volumes input", "watched");
    browser.click("#volumes [data-plot]");
    try (SteadyFio _ = SteadyFio.gentle(device.toString())) {
      Deadline.await(
          "the volume's writes have a rate and a latency",
          () ->
              browser.texts(".legend .writes").stream()
                  .allMatch(text -> text.matches("Write [0-9.,]*[1-9].*")));
      browser.screenshot("playground");
    }
    assertThat(browser.text("#volumes tbody")).contains("watched", "host-1 default 64 MiB");
  }

  private void loseTheMds(Browser browser) throws Exception {
    playground.kill9("mds-1");
    long begin = System.nanoTime();
    browser.awaitText("h1", "The MDS does not answer");
    System.out.printf("a dead MDS is reported after %d ms%n", Deadline.since(begin).toMillis());
    browser.awaitText("#health code", "playground up --dir " + playground.directory());
    assertThat(browser.text("#volumes")).contains("Outdated", "watched");

    playground.upAgain();
    browser.awaitText("h1", "Healthy");
  }

  @Test
  void itShowsAThousandRealVolumesAndAnyHostsName() throws Exception {
    String host = "<img src=x onerror=alert(1)>";
    String overcommit = playground.json("cluster", "policy").get("overcommit").asText();
    playground.json("cluster", "policy", "--overcommit", "100");
    ClusterFile file = ClusterFile.read(playground.directory().resolve(ClusterFile.NAME));
    Identity self = Identity.of(file.cluster(), file.credentials().load(file.cluster()), Role.CLI);
    Shell.Running dashboard = playground.start("dashboard", "--port", "0");
    try (MdsClient mds = new MdsClient(file.mds(), self, MdsClientConfig.defaults());
        Browser browser = new Browser()) {
      List<VolumeId> ids =
          IntStream.range(0, 1000)
              .mapToObj(number -> "many-" + number)
              .map(name ->
                  await(mds.volumes().create(name, VolumeFixture.request(name, 16 << 20))).id())
              .toList();
      var opened = await(mds.metadata().open("many-999", host, "open", AccessMode.EXCLUSIVE));
      await(
          mds.provisioning()
              .announceClaims(List.of(new Claim(ids.getLast(), "shop", "data", List.of()))));

      String url = urlOf(dashboard);
      long begin = System.nanoTime();
      browser.open(url);
      browser.awaitText("#volumes .pager", "1–10 of 1,0");
      System.out.printf("1,000 volumes are shown after %d ms%n", Deadline.since(begin).toMillis());
      browser.type("#volumes input", "shop/data");
      browser.awaitText("#volumes tbody", "many-999 shop/data host unresponsive " + host);
      browser.awaitText("#health", "HOST_SILENT " + host);
      browser.screenshot("many");
      assertThat(browser.texts("main img")).isEmpty();
      assertThat(browser.errors()).isEmpty();

      await(mds.metadata().close(host, opened.attachment()));
      ids.forEach(id -> await(mds.volumes().delete(id, Optional.of(Duration.ZERO))));
    } finally {
      Shell.end(dashboard);
      playground.json("cluster", "policy", "--overcommit", overcommit);
    }
  }

  private static String urlOf(Shell.Running dashboard) throws Exception {
    Deadline.await(
        "the dashboard prints its address",
        () -> Files.readString(dashboard.out()).endsWith("\n") || !dashboard.process().isAlive());
    Matcher url = URL.matcher(Files.readString(dashboard.out()));
    assertThat(url.find()).as(Files.readString(dashboard.err())).isTrue();
    return url.group();
  }
}
