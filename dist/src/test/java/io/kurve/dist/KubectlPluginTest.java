package io.kurve.dist;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.protocol.observability.ObservabilityServer;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Gauge;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The script kubectl-kurve, with stand-ins for kubectl and for the launcher in the pod. */
@Timeout(300)
final class KubectlPluginTest {
  private static final Path PLUGIN = Page.ROOT.resolve("kubectl-kurve");
  private static final Path STAND_INS = Page.ROOT.resolve("dist/src/test/resources/kubectl-plugin");
  private static final String MDS = "mds-0|mds|kurve|then|True|127.0.0.1||kurve|\n";

  /** What a bundle must hide is in angle brackets. */
  private static final String LOG =
      """
      started with -Dssl.keyStorePassword=<hush> -Xmx1g at https://<me:hush>@host/x, Bearer <hush>
      https://<me:hu@sh>@host/x and s3://<KEY:hu/sh>@host, but not http://host:9000/volume@snapshot
      GET /b?X-Amz-Signature=<hush> with Authorization: Basic <hush>
      password: <hush>, token="<hu sh>" and more
      {"accessKey":"<hu\\"sh>","message":"sent {\\"password\\":\\"<hush>\\"}","end":"token=","a":"b"}
      """;

  @TempDir Path fake = Path.of("");
  private final Map<String, String> variables = new HashMap<>();
  private String shell = "sh";

  private record Result(int exit, String out, String err) {
    JsonNode json() throws IOException {
      return new ObjectMapper().readTree(out);
    }
  }

  @BeforeEach
  void oneMdsRuns() throws IOException {
    write("pods", MDS);
    write("stdin", "");
    write("java", "-cp \"" + System.getProperty("java.class.path") + "\"");
    for (String folder : List.of("pod", "tmp")) {
      Files.createDirectory(fake.resolve(folder));
    }
  }

  @AfterEach
  void noTemporaryFileIsLeftOnEitherSide() {
    assertThat(fake.resolve("tmp")).isEmptyDirectory();
    assertThat(fake.resolve("pod")).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(strings = {"sh", "bash"})
  void argumentsArriveUnchangedAndKubectlGetsItsOwn(String userShell) throws Exception {
    shell = userShell;
    String odd = "it's a $name; * \"x\"";
    Result result =
        run(
            "--context",
            "a b",
            "volume",
            "undelete",
            odd,
            "",
            "--as",
            "new",
            "--token=T",
            "-nstorage");

    assertThat(result).isEqualTo(new Result(0, "{\"disks\":[]}\n", ""));
    assertThat(lines("arguments")).containsExactly("volume", "undelete", odd, "", "--as", "new");
    assertThat(lines("calls").getFirst())
        .startsWith("--context a b --token T get pods --namespace storage");
    assertThat(lines("environment"))
        .contains("KURVE_COMMAND=kubectl kurve --context 'a b' --namespace storage");
  }

  @Test
  void theCommandsExitCodeAndMessageAreAllThatIsShown() throws Exception {
    assertThat(run("volume", "info", "x"))
        .isEqualTo(new Result(3, "", "kurve: there is no such volume\n"));
  }

  @Test
  void aLostConnectionIsNoBugAndTheCommandIsNotRepeated() throws Exception {
    write("pods", MDS + MDS.replace("mds-0", "mds-1"));
    write("cut", "");
    Result result = run("volume", "info", "x", "-o", "json");
    assertThat(result.exit()).isEqualTo(7);
    assertThat(result.json().at("/error/code").asText()).isEqualTo("UNKNOWN_OUTCOME");
    assertThat(lines("calls")).filteredOn(call -> call.contains("--stdin")).hasSize(1);
  }

  @Test
  void aPodOnADeadNodeIsPassedOverAndWithoutAnyTheUserIsSentToWhy() throws Exception {
    String down = "dead|mds|kurve|then|True||||\ncrashed|mds|kurve||False||||\n";
    write("pods", down + "unready|mds|kurve|then|False||||\n");
    assertThat(run("disk", "list").exit()).isZero();
    assertThat(read("calls"))
        .contains("--stdin --namespace storage --container kurve unready")
        .doesNotContain("crashed");

    write("pods", down);
    Result result = run("disk", "list", "--output=json");
    assertThat(result.exit()).isEqualTo(7);
    assertThat(result.json().at("/error/cure").asText())
        .isEqualTo("`kubectl kurve why` names the cause");
  }

  @Test
  void oneOfSeveralClustersMustBeChosen() throws Exception {
    write("pods", MDS + "second-mds-0|mds|second|then|True||||\n");
    write("clusters", "kurve\nsecond\n");
    assertThat(run("disk", "list").err()).contains("several KurveClusters: kurve second");
    assertThat(run("disk", "list", "--cluster", "third").exit()).isEqualTo(3);
    assertThat(run("disk", "list", "-n", "other").exit()).isEqualTo(3);
    assertThat(run("disk", "list", "--cluster", "second").exit()).isZero();
    assertThat(read("calls")).contains("second-mds-0").doesNotContain(" mds-0");
    assertThat(lines("environment")).contains("KURVE_COMMAND=kubectl kurve --cluster second");
  }

  @Test
  void theRemainingPodsOfADeletedClusterNeedNoChoice() throws Exception {
    write("pods", "kurv-mds-0|mds|kurv|then|True||||\n" + MDS);
    write("clusters", "kurve\n");
    assertThat(run("disk", "list").exit()).isZero();
    assertThat(read("calls")).contains(" mds-0").doesNotContain("kurv-mds-0");
    assertThat(lines("environment")).contains("KURVE_COMMAND=kubectl kurve");

    write("forbidden", "");
    assertThat(run("disk", "list").err()).contains("several KurveClusters: kurv kurve");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "volume attach v",
        "volume detach v --force",
        "fs mount f /mnt",
        "store check /dev/sdb",
        "playground",
        "bench machine",
        "mds --help",
        "cluster make-key k",
        "cluster make-certificates d",
        "volume resize v --socket=/s",
        "disk list --dir d"
      })
  void aNodeLocalCommandIsRefusedWithTheReason(String command) throws Exception {
    Result result = run((command + " -o json").split(" "));
    assertThat(result.exit()).isEqualTo(9);
    assertThat(result.json().at("/error/text").asText())
        .endsWith(" it")
        .contains("so kubectl can't");
    assertThat(fake.resolve("calls")).doesNotExist();
  }

  @Test
  void theUsageNeedsNoCluster() throws Exception {
    for (Result result : List.of(run(), run("--help"), run("why", "-h"))) {
      assertThat(result.out()).startsWith("Usage: kubectl kurve");
    }
    assertThat(run("disk", "list", "--context").exit()).isEqualTo(2);
    assertThat(fake.resolve("calls")).doesNotExist();
  }

  @Test
  void aCommandsHelpNamesTheOptionsThatDiffer() throws Exception {
    Result result = run("disk", "list", "--help");

    assertThat(result.exit()).isZero();
    assertThat(result.out()).contains("--cluster takes the name of a KurveCluster");
  }

  @Test
  void standardInputIsLeftToTheCallersLoop() throws Exception {
    write("stdin", "a\nb\n");
    Result result =
        finish(
            start(
                List.of(
                    "sh", "-c", "while read -r _; do \"$0\" disk list; done", PLUGIN.toString())));
    assertThat(result.out().lines()).hasSize(2);
  }

  @Test
  void keysReachOnlyACommandWithABucketAndNeverKubectlsArguments() throws Exception {
    variables.put("AWS_SECRET_ACCESS_KEY", "s3 'key' $x");
    Files.write(fake.resolve("stdin"), randomBytes(32));
    assertThat(run("disk", "list").exit()).isZero();
    assertThat(read("environment")).doesNotContain("AWS_");

    assertThat(
            run(
                    "backup",
                    "verify",
                    "v@s",
                    "--s3",
                    "http://127.0.0.1/b",
                    "--encryption-key-file",
                    "/dev/stdin")
                .exit())
        .isZero();
    assertThat(lines("environment")).contains("AWS_SECRET_ACCESS_KEY=s3 'key' $x");
    assertThat(fake.resolve("key")).hasBinaryContent(randomBytes(32));
    assertThat(read("calls")).doesNotContain("s3 'key'");
    assertThat(run("backup", "verify", "v@s", "--encryption-key-file=missing").exit()).isEqualTo(3);
  }

  @Test
  void aBackupCommandGetsTheKeysOfTheClustersObjectStores() throws Exception {
    String url = "http://127.0.0.1/b?region=r&style=host";
    write(
        "stores",
        item("far.AWS_SECRET_ACCESS_KEY", "hush")
            + item("far.url", url)
            + item("farther.url", "other"));
    assertThat(run("backup", "list", "--s3", url).exit()).isZero();
    assertThat(lines("given-stores")).contains("far.AWS_SECRET_ACCESS_KEY:hush");

    variables.put("AWS_ACCESS_KEY_ID", "own");
    assertThat(run("backup", "list", "--s3", url).exit()).isZero();
    assertThat(lines("given-stores")).as("the user's keys come first").isEmpty();

    assertThat(run("backup", "delete", "v@s", "--object-store", "far").exit()).isZero();
    assertThat(lines("arguments")).containsExactly("backup", "delete", "v@s", "--s3", url);
    assertThat(lines("given-stores"))
        .containsExactly("far.AWS_SECRET_ACCESS_KEY:hush", "far.url:" + url);
    assertThat(read("environment")).doesNotContain("AWS_");
    assertThat(read("calls")).doesNotContain("hush");
    assertThat(run("backup", "list", "--object-store=near").err()).contains("one of: far farther");
    assertThat(run("backup", "list", "--object-store=far", "--s3", url).exit()).isEqualTo(2);
  }

  @Test
  void onlyANamedStoreNeedsThePermissionToReadItsSecret() throws Exception {
    write("forbidden", "");
    assertThat(run("backup", "list", "--object-store=far").exit()).isEqualTo(8);

    Result result = run("backup", "list", "--s3=http://127.0.0.1/b");
    assertThat(result.exit()).isZero();
    assertThat(result.err()).contains("without the keys", "Forbidden");
  }

  private static String item(String name, String content) {
    return name
        + " "
        + Base64.getEncoder().encodeToString(content.getBytes(StandardCharsets.UTF_8))
        + "\n";
  }

  @Test
  void metadataIsExportedToAndImportedFromTheUsersMachine() throws Exception {
    byte[] metadata = randomBytes(300_000);
    Files.write(fake.resolve("metadata"), metadata);
    write("pods", MDS + "etcd-0|etcd|kurve|then|True||||\n");
    String name = "yes \"a\" copy";

    assertThat(run("metadata", "export", "-o", "json", name).json().get("file").asText())
        .isEqualTo(name);
    assertThat(fake.resolve(name)).hasBinaryContent(metadata);
    assertThat(Files.getPosixFilePermissions(fake.resolve(name)))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    assertThat(String.join(" ", lines("arguments")))
        .endsWith("metadata-file --cluster-id c1 --metastore etcd:a:2379 --etcd-ca /ca");
    assertThat(run("metadata", "export", name).exit()).isEqualTo(4);

    write("metadata", "");
    assertThat(run("metadata", "import", name)).isEqualTo(new Result(0, "imported\n", ""));
    assertThat(fake.resolve("metadata")).hasBinaryContent(metadata);
    assertThat(read("calls")).doesNotContain(" mds-0");
  }

  @Test
  void theDashboardIsForwardedAndEndsInThePodWithThePlugin() throws Exception {
    Process plugin = start(List.of(shell, PLUGIN.toString(), "dashboard", "--port", "18000"));
    assertThat(plugin.inputReader(StandardCharsets.UTF_8).readLine())
        .isEqualTo("the dashboard is at http://127.0.0.1:18000/");
    assertThat(read("calls")).contains("--address 127.0.0.1 pod/mds-0 18000:41000");
    ProcessHandle inPod = ProcessHandle.of(Long.parseLong(read("pid").strip())).orElseThrow();

    plugin.toHandle().destroy();
    assertThat(finish(plugin).exit()).isEqualTo(143);
    assertThat(inPod.isAlive()).isFalse();
    assertThat(run("dashboard", "--port=1").err())
        .contains("port 1 can't be forwarded: unable to listen");
    assertThat(run("dashboard", "--port", "70000").exit()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sh", "bash"})
  void anInterruptedBundleLeavesNoProcessAndNoFile(String userShell) throws Exception {
    write("pods", "hung|keeper||then|True|||kurve sidecar|\n");
    assertThat(finish(start(List.of("mkfifo", "pid"))).exit()).isZero();
    Process plugin = start(List.of(userShell, PLUGIN.toString(), "support-bundle", "b.tar.gz"));
    try (BufferedReader kubectl = Files.newBufferedReader(fake.resolve("pid"))) {
      ProcessHandle collector = ProcessHandle.of(Long.parseLong(kubectl.readLine())).orElseThrow();

      plugin.toHandle().destroy();
      assertThat(finish(plugin).exit()).isEqualTo(143);
      assertThat(collector.isAlive()).isFalse();
      assertThat(kubectl.readLine()).as("the pipe ends with kubectl").isNull();
    }
    assertThat(fake.resolve("b.tar.gz")).doesNotExist();
  }

  /** A process that is left keeps the plugin's output open, so that {@code run} never returns. */
  @ParameterizedTest
  @CsvSource({
    "support-bundle, silent, keeper, save_pod, 1",
    "support-bundle, silent, keeper, save_pod, 2",
    "support-bundle, silent, mds, ask_mds, 0",
    "why, silent, operator, start, 0",
    "preflight, silent, operator, kubectl_within preflight, 1",
    "dashboard, mds-0, mds, start, 1",
    "dashboard, mds-0, mds, start, 0"
  })
  void aSignalRightAfterABackgroundJobStartsLeavesNoProcess(
      String command, String pod, String role, String function, String depth) throws Exception {
    shell = "bash";
    write("pods", "%s|%s|kurve|then|True|||kurve sidecar|\n".formatted(pod, role));
    variables.put("BASH_ENV", STAND_INS.resolveSibling("interrupt.bash").toString());
    variables.put("INTERRUPT_FUNCTION", function);
    variables.put("INTERRUPT_DEPTH", depth);

    assertThat(run(command).exit()).isEqualTo(143);
  }

  @Test
  void aReaderThatHasGoneLeavesNoCopyOfTheMetadata() throws Exception {
    write("metadata", "records");
    // The plugin waits at this pipe until its reader has gone.
    Files.delete(fake.resolve("pods"));
    assertThat(finish(start(List.of("mkfifo", "pods"))).exit()).isZero();
    Process plugin = start(List.of(shell, PLUGIN.toString(), "metadata", "export", "copy"));
    plugin.getInputStream().close();
    write("pods", MDS);

    assertThat(plugin.waitFor()).isEqualTo(141);
    assertThat(fake.resolve("copy")).hasContent("records");
  }

  @Test
  void whyRunsInAnotherPodWhenNoMdsDoesAndItsCommandsKeepTheContext() throws Exception {
    write("pods", "dead|mds|kurve|then|True||||\noperator-1|operator||then|True||||\n");
    write(
        "kurveclusters,kurvedisks,nodes,storageclasses",
        """
        {"items": [{"kind": "KurveCluster", "metadata": {"name": "kurve"}},
          {"kind": "StorageClass", "provisioner": "csi.kurve.io", "metadata": {"name": "fast"}}]}\
        """);
    write(
        "pods,persistentvolumeclaims,events",
        """
        {"items": [{"kind": "PersistentVolumeClaim", "metadata": {"name": "data", "namespace": "shop"},
          "spec": {"storageClassName": "fast"}}]}\
        """);

    Result result = run("why", "pvc", "data", "--context", "prod", "-o", "json");
    assertThat(result.json().get("problems").findValuesAsText("code"))
        .as(result.err())
        .contains("CLAIM_PENDING", "METASTORE_NO_QUORUM");
    assertThat(result.out())
        .contains("`kubectl --context prod --namespace storage describe statefulset");
    assertThat(run("why", "pvc/nobody").exit()).isEqualTo(3);
    assertThat(run("why", "node/n").exit()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void whyAsksTheMdsInOneProcessUnlessItsImageIsTooOld(boolean old) throws Exception {
    write("pods", MDS + "operator-1|operator||then|True||||\n");
    if (old) {
      write("old-image", "");
    }

    assertThat(run("why").exit()).isZero();

    assertThat(lines("commands"))
        .filteredOn(line -> !line.startsWith("why "))
        .containsExactly(
            "batch cluster status -o json disk list -o json volume list --limited -o json fs list -o json",
            "cluster status -o json",
            "disk list -o json",
            "volume list --limited -o json",
            "fs list -o json");
  }

  /** The Lease would otherwise look expired after the lists of a large cluster. */
  @Test
  void whyReadsTheOperatorsLeaseLast() throws Exception {
    write("pods", MDS + "operator-1|operator||then|True||||\n");

    assertThat(run("why").exit()).isZero();

    assertThat(lines("calls"))
        .filteredOn(line -> line.contains("get "))
        .last()
        .asString()
        .contains("get leases");
  }

  /** The stand-in has no definition of KurveSchedule, like a cluster of the first release. */
  @Test
  void whyWorksWhileOnlyTheChartIsUpgraded() throws Exception {
    write("pods", MDS + "operator-1|operator||then|True||||\n");

    assertThat(run("why").out()).contains("NO_SUCH_CLUSTER");
    assertThat(lines("calls").getLast()).contains(" operator-1 -- ", " kurve why ");
  }

  @Test
  void theSupportBundleHasLogsAndMetricsAndNoCredentials() throws Exception {
    write("log", LOG.replaceAll("[<>]", ""));
    Files.copy(STAND_INS.resolve("kurveclusters.json"), fake.resolve("kurveclusters"));
    CollectorRegistry registry = new CollectorRegistry();
    Gauge.build("kurve_cluster_health", "Health.").register(registry).set(1);
    try (ObservabilityServer server =
        ObservabilityServer.start(
            new HostAndPort("127.0.0.1", 0),
            registry,
            new ObservabilityServer.Probes(Optional::empty, Optional::empty))) {
      write(
          "pods",
          "mds-0|mds|kurve|then|True|127.0.0.1|%d|kurve|kurve\ndead|keeper|kurve|then|True|||kurve|\n"
              .formatted(server.address().port()));
      assertThat(run("support-bundle", "b.tar.gz", "-o", "json").json().get("missing").asInt())
          .isOne();
    }
    assertThat(finish(start(List.of("tar", "-xzf", "b.tar.gz", "--strip-components=1"))).exit())
        .isZero();

    assertThat(read("metrics/mds-0.txt")).startsWith("# HELP").contains("kurve_cluster_health 1.0");
    assertThat(read("logs/mds-0.kurve.previous.log"))
        .isEqualTo(LOG.replaceAll("<[^>]*>", "REDACTED"));
    assertThat(read("status/kurve.volume-list-deleted.json")).isNotEmpty();
    assertThat(read("why.txt")).contains("NO_SUCH_CLUSTER");
    assertThat(read("missing.txt")).isEqualTo("logs/dead.kurve.log: error dialing backend\n");
    assertThat(new ObjectMapper().readTree(read("resources/kurveclusters.json")).toString())
        .doesNotContain("hush")
        .contains("DEBUG", "s3-keys", "disk1", "tolerated", "/tmp/cluster.key");
    assertThat(read("calls")).doesNotContain("secrets", "configmaps");
  }

  private static byte[] randomBytes(int count) {
    byte[] bytes = new byte[count];
    new Random(1).nextBytes(bytes);
    return bytes;
  }

  private Result run(String... arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of(shell, PLUGIN.toString()));
    command.addAll(List.of(arguments));
    return finish(start(command));
  }

  private Process start(List<String> command) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(fake.toFile())
            .redirectInput(fake.resolve("stdin").toFile())
            .redirectError(fake.resolve("stderr").toFile());
    builder.environment().clear();
    builder.environment().putAll(variables);
    builder.environment().put("FAKE", fake.toString());
    builder.environment().put("TMPDIR", fake.resolve("tmp").toString());
    builder
        .environment()
        .put("PATH", STAND_INS + ":" + System.getProperty("java.home") + "/bin:/usr/bin:/bin");
    return builder.start();
  }

  private Result finish(Process process) throws Exception {
    String out = process.inputReader(StandardCharsets.UTF_8).readAllAsString();
    return new Result(process.waitFor(), out, read("stderr"));
  }

  private void write(String name, String content) throws IOException {
    Files.writeString(fake.resolve(name), content);
  }

  private String read(String name) throws IOException {
    return Files.readString(fake.resolve(name));
  }

  private List<String> lines(String name) throws IOException {
    return read(name).lines().toList();
  }
}
