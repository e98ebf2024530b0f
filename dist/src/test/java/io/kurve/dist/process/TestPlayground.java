package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kurve.cli.KurveCli;
import io.kurve.dist.process.Shell.Result;
import io.kurve.testkit.TestCosts;
import io.kurve.testkit.object.S3TestServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.SocketException;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A playground for one test; closing it removes all of it, also after a failure. */
final class TestPlayground implements AutoCloseable {
  /** These commands start processes, add shutdown hooks, or read the environment. */
  private static final Pattern NEEDS_PROCESS =
      Pattern.compile(
          "(?s)(playground(?! (status|logs))|bench|dashboard|backup|metadata|fs (backup|import|recover|salvage)).*|.* --s3\\b.*");

  private final Path directory;
  private final Path mountPoint;

  private TestPlayground(Path directory) {
    this.directory = directory;
    this.mountPoint = directory.resolveSibling("mnt");
  }

  /** Makes one with these options of up besides the folder. */
  static TestPlayground up(Path folder, String... options) throws Exception {
    return upWithFlags(folder, "", options);
  }

  /**
   * @param flags for the JVMs of the servers that this starts
   */
  static TestPlayground upWithFlags(Path folder, String flags, String... options) throws Exception {
    String all = System.getenv().getOrDefault("KURVE_SERVER_FLAGS", "") + " " + flags;
    return upWithVariables(folder, Map.of("KURVE_SERVER_FLAGS", all), options);
  }

  static TestPlayground upWithVariables(
      Path folder, Map<String, String> variables, String... options) throws Exception {
    return make(Shell.ROOT, folder, variables, options);
  }

  /**
   * @param root of the built source tree whose launcher and servers run
   */
  static TestPlayground upWithBuild(Path root, Path folder, String... options) throws Exception {
    return make(root, folder, S3TestServer.KEYS, options);
  }

  /** The playground that the caller makes in this folder. */
  static TestPlayground expectedIn(Path folder) {
    TestCosts.PLAYGROUNDS.count(1);
    return new TestPlayground(folder.resolve("playground"));
  }

  private static TestPlayground make(
      Path root, Path folder, Map<String, String> variables, String... options) throws Exception {
    TestPlayground playground = expectedIn(folder);
    try {
      playground.runUp(root, variables, options);
      return playground;
    } catch (AssertionError | Exception e) {
      playground.close();
      throw e;
    }
  }

  private void runUp(Path root, Map<String, String> variables, String... options) throws Exception {
    List<String> command = launcher(root, variables);
    command.addAll(List.of("playground", "up", "--yes"));
    command.addAll(List.of(here(options)));
    Shell.run(command.toArray(String[]::new)).ok();
  }

  private static List<String> launcher(Path root, Map<String, String> variables) {
    List<String> command = new ArrayList<>(List.of("env"));
    // Kurve must not get the keys or certificates of whoever runs the tests.
    System.getenv().keySet().stream()
        .filter(name -> name.startsWith("AWS_"))
        .forEach(name -> command.add("--unset=" + name));
    variables.forEach((name, value) -> command.add(name + "=" + value));
    command.add(root.resolve("kurve").toString());
    return command;
  }

  Path directory() {
    return directory;
  }

  void upAgain(String... options) throws Exception {
    TestCosts.RESTARTS.count(1);
    runUp(Shell.ROOT, Map.of(), options);
  }

  void upAgain(Map<String, String> variables) throws Exception {
    TestCosts.RESTARTS.count(1);
    runUp(Shell.ROOT, variables);
  }

  /**
   * Runs a command with {@code --dir}, as people do. Where it can, the command runs in this JVM: a
   * process takes seconds of a busy machine, which the servers need.
   */
  Result kurve(String... arguments) throws Exception {
    return NEEDS_PROCESS.matcher(String.join(" ", arguments)).matches()
        ? kurveOf(Shell.ROOT, arguments)
        : inThisJvm(arguments);
  }

  /** The same with the command line of another built source tree. */
  Result kurveOf(Path root, String... arguments) throws Exception {
    return run(launcher(root, Map.of()), arguments);
  }

  /** The same with more environment variables. */
  Result kurveWith(Map<String, String> variables, String... arguments) throws Exception {
    return run(launcher(Shell.ROOT, variables), arguments);
  }

  private Result run(List<String> launcher, String... arguments) throws Exception {
    return Shell.run(
        Stream.concat(launcher.stream(), Stream.of(here(arguments))).toArray(String[]::new));
  }

  /** The command must fail with one line that contains the text. */
  void assertRefused(int exit, String text, String... command) throws Exception {
    Result result = kurve(command);
    assertThat(result.exit()).as(result.err()).isEqualTo(exit);
    assertThat(result.err().lines()).singleElement().asString().contains(text);
  }

  private String[] here(String... arguments) {
    return Stream.concat(Stream.of(arguments), Stream.of("--dir", directory.toString()))
        .toArray(String[]::new);
  }

  /** A command that runs while the test goes on. */
  Shell.Running start(String... arguments) throws Exception {
    String kurve = Shell.ROOT.resolve("kurve").toString();
    return Shell.start(
        Stream.concat(Stream.of(kurve), Stream.of(here(arguments))).toArray(String[]::new));
  }

  /** What a command that starts no process prints with {@code -o json}. It runs in this JVM. */
  JsonNode json(String... arguments) throws Exception {
    return new ObjectMapper().readTree(inThisJvm(withJson(arguments)).ok().out());
  }

  /** What the command line of a built source tree prints with {@code -o json}. */
  JsonNode jsonOf(Path root, String... arguments) throws Exception {
    return new ObjectMapper().readTree(kurveOf(root, withJson(arguments)).ok().out());
  }

  private static String[] withJson(String... arguments) {
    return Stream.concat(Stream.of(arguments), Stream.of("-o", "json")).toArray(String[]::new);
  }

  private Result inThisJvm(String... arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    String[] all = here(arguments);
    int exit =
        KurveCli.run(
            new PrintStream(out, true, StandardCharsets.UTF_8),
            new PrintStream(err, true, StandardCharsets.UTF_8),
            all);
    return new Result(
        List.of(all),
        exit,
        out.toString(StandardCharsets.UTF_8),
        err.toString(StandardCharsets.UTF_8));
  }

  JsonNode status() throws Exception {
    return json("playground", "status");
  }

  JsonNode disk(String name) throws Exception {
    for (JsonNode disk : json("disk", "list").get("disks")) {
      if (disk.get("disk").asText().equals(name)) {
        return disk;
      }
    }
    throw new AssertionError("no disk " + name);
  }

  String device() throws Exception {
    return status().get("device").asText();
  }

  JsonNode process(String name) throws Exception {
    for (JsonNode process : status().get("processes")) {
      if (process.get("name").asText().equals(name)) {
        return process;
      }
    }
    throw new AssertionError("no process " + name);
  }

  /** Asking takes a second or more while the machine is busy: to kill under load, ask before. */
  ProcessHandle handle(String name) throws Exception {
    return ProcessHandle.of(process(name).get("pid").asLong()).orElseThrow();
  }

  List<ProcessHandle> handles() throws Exception {
    List<ProcessHandle> handles = new ArrayList<>();
    for (JsonNode process : status().get("processes")) {
      handles.add(ProcessHandle.of(process.get("pid").asLong()).orElseThrow());
    }
    return handles;
  }

  void kill9(String name) throws Exception {
    kill9(handle(name));
  }

  static void kill9(ProcessHandle process) throws Exception {
    assertThat(process.destroyForcibly()).isTrue();
    process.onExit().get();
  }

  /** Kills all at once. A keeper must come before its host, or it starts a replacement. */
  static void kill9(List<ProcessHandle> processes) throws Exception {
    processes.forEach(ProcessHandle::destroyForcibly);
    for (ProcessHandle process : processes) {
      process.onExit().get();
    }
  }

  /** Sends a signal: STOP, CONT. */
  static void signal(ProcessHandle process, String signal) throws Exception {
    Shell.run("kill", "-" + signal, Long.toString(process.pid())).ok();
  }

  /** All are there, and the cluster is well. */
  void awaitWhole() throws Exception {
    awaitHealth("ok");
    assertThat(status().get("processes")).allMatch(process -> process.get("pid").isNumber());
  }

  /** A new volume host serves its devices and mounts first, and takes commands a moment later. */
  void awaitCommands(String host) throws Exception {
    UnixDomainSocketAddress socket =
        UnixDomainSocketAddress.of(directory().resolve(host + "/run/api.sock"));
    Deadline.await(
        host + " takes commands",
        () -> {
          try (SocketChannel _ = SocketChannel.open(socket)) {
            return true;
          } catch (SocketException notListening) {
            return false;
          }
        });
  }

  Set<Long> pids() throws Exception {
    return handles().stream().map(ProcessHandle::pid).collect(Collectors.toSet());
  }

  String health() throws Exception {
    return json("cluster", "status").get("health").asText();
  }

  void awaitHealth(String wanted) throws Exception {
    Deadline.await("health is " + wanted, () -> health().equals(wanted));
  }

  /**
   * The sum of a metric of one process over the series that have this text in their labels; 0 while
   * there is none.
   */
  double metric(String processName, String metric, String labels) throws Exception {
    return metricAt(process(processName).get("metrics").asText(), metric, labels);
  }

  /** The same of who serves its metrics there: asking for that takes long while a process hangs. */
  static double metricAt(String address, String metric, String labels) throws Exception {
    String text = metricsAt(address);
    Matcher matcher =
        Pattern.compile("(?m)^" + Pattern.quote(metric) + "(\\{[^}]*\\})? ([-0-9.eE+]+)$")
            .matcher(text);
    assertThat(text).contains("# TYPE " + metric.replaceFirst("_count$", "") + " ");
    double sum = 0;
    while (matcher.find()) {
      if (matcher.group(1) == null || matcher.group(1).contains(labels)) {
        sum += Double.parseDouble(matcher.group(2));
      }
    }
    return sum;
  }

  static String metricsAt(String address) throws Exception {
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(
              HttpRequest.newBuilder(URI.create("http://" + address + "/metrics"))
                  .timeout(Deadline.HANG)
                  .build(),
              HttpResponse.BodyHandlers.ofString())
          .body();
    }
  }

  Path mount() throws Exception {
    Files.createDirectories(mountPoint);
    Shell.run("mount", device(), mountPoint.toString()).ok();
    return mountPoint;
  }

  void unmount() throws Exception {
    Shell.run("umount", mountPoint.toString()).ok();
  }

  /** The folder of a volume host's disk cache. */
  Path cache(String host) throws IOException {
    try (Stream<Path> clusters = Files.list(directory.resolve(host).resolve("run/cache"))) {
      return clusters.filter(Files::isDirectory).findFirst().orElseThrow();
    }
  }

  /** The files with data that a volume host could not commit. */
  List<Path> lostFiles(String host) throws IOException {
    Path lost = cache(host).resolve("lost");
    if (Files.notExists(lost)) {
      return List.of();
    }
    try (Stream<Path> files = Files.walk(lost)) {
      return files.filter(Files::isRegularFile).toList();
    }
  }

  String log(String process) throws IOException {
    return Files.readString(directory.resolve(process).resolve("log"));
  }

  @Override
  public void close() throws Exception {
    // What a failed test left running has the device open.
    ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
    if (Files.readString(Path.of("/proc/self/mounts")).contains(" " + mountPoint + " ")) {
      // Whether these two have done it shows below.
      kurve("volume", "detach", "demo", "--force");
      Shell.run("umount", mountPoint.toString());
    }
    if (Files.exists(directory.resolve("playground.properties"))) {
      Result destroyed = kurve("playground", "destroy", "--yes");
      assertThat(destroyed.exit()).as(destroyed.err()).isZero();
      assertThat(destroyed.err()).doesNotContain("TLS files");
    }
    assertNothingLeft();
  }

  private void assertNothingLeft() throws Exception {
    assertThat(Files.exists(directory)).as("the playground's folder").isFalse();
    assertThat(Files.readString(Path.of("/proc/self/mounts"))).doesNotContain(directory.toString());
    assertThat(Shell.run("losetup", "-a").ok().out()).doesNotContain(directory.toString());
    String mine = directory.toString();
    Deadline.await(
        "etcd and its watch are gone",
        () ->
            ProcessHandle.allProcesses()
                .map(process -> commandLine(process.pid()))
                .noneMatch(line -> line.contains(mine) && line.contains("etcd\0--name")));
    assertThat(
            ProcessHandle.allProcesses()
                .filter(process -> commandLine(process.pid()).contains(mine))
                .filter(process -> commandLine(process.pid()).contains("io.kurve.dist.Kurve")))
        .as("processes")
        .isEmpty();
  }

  static String commandLine(long pid) {
    try {
      return Files.readString(Path.of("/proc/" + pid + "/cmdline"));
    } catch (IOException e) {
      return "";
    }
  }
}
