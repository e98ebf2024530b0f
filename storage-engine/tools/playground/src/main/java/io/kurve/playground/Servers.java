package io.kurve.playground;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.text.ShellWord;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Finds and starts the processes of a playground. */
record Servers(Layout layout, Roles roles, Consumer<String> progress) {
  /** It writes out what is cached for 25 s. */
  static final Duration HOST_STOP_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration START_LIMIT = Duration.ofSeconds(60);

  void rememberVariables(Map<String, String> environment) throws IOException {
    if (new S3Variables(layout.s3Variables()).remember(environment)
        && (!runningHosts().isEmpty() || process(roles.metaserver()).find().isPresent())) {
      progress.accept(
          "the running servers keep their earlier AWS_* variables; to apply the new ones, run `kurve playground down --dir "
              + ShellWord.of(layout.directory())
              + "` and start the playground again");
    }
  }

  private Map<String, String> variables() throws IOException {
    return new S3Variables(layout.s3Variables()).read();
  }

  List<String> runningHosts() {
    return roles.hosts().stream()
        .filter(spec -> process(spec).find().isPresent())
        .map(Roles.Spec::name)
        .toList();
  }

  void refuseBusyPorts() {
    for (Roles.Spec spec : roles.all()) {
      if (!spec.role().equals(Roles.KEEPER) && process(spec).find().isEmpty()) {
        Ports.requireFree(spec.address().port(), spec.metrics().port() - spec.address().port() + 1);
      }
    }
  }

  /** Processes that run and may not be ready yet. */
  record Starting(List<Started> processes) {
    record Started(Roles.Spec spec, ServerProcess process, ProcessHandle handle) {}

    void await() throws IOException, InterruptedException {
      for (Started one : processes) {
        if (one.spec().role().equals(Roles.ETCD)) {
          one.process()
              .awaitReady(
                  one.handle(), START_LIMIT, () -> EtcdServer.listens(one.spec().address()));
        } else {
          one.process().awaitReady(one.handle(), START_LIMIT);
        }
      }
    }

    /**
     * The errors of the servers that did not become ready. Each server has had its time to start.
     */
    List<KurveException> failures() throws IOException, InterruptedException {
      List<KurveException> failures = new ArrayList<>();
      for (Started one : processes) {
        try {
          one.process().awaitReady(one.handle(), START_LIMIT);
        } catch (KurveException e) {
          failures.add(e);
        }
      }
      return failures;
    }
  }

  Starting start(List<Roles.Spec> specs) throws IOException {
    List<Starting.Started> started = new ArrayList<>();
    for (Roles.Spec spec : specs) {
      ServerProcess process = process(spec);
      Optional<ProcessHandle> running = process.find();
      if (running.isEmpty()) {
        progress.accept("starting " + spec.name() + " ...");
      }
      // One that runs may have been started by a command that did not live to see it ready.
      started.add(
          new Starting.Started(
              spec,
              process,
              running.isPresent() ? running.get() : process.start(command(spec), variables())));
    }
    return new Starting(started);
  }

  private List<String> command(Roles.Spec spec) {
    return spec.role().equals(Roles.ETCD)
        ? EtcdServer.command(spec.store(), spec.arguments())
        : process(spec).command(spec.role(), spec.arguments(), spec.javaFlags());
  }

  /** By their keepers, which start them again whenever they end. */
  Starting startHosts() throws IOException, InterruptedException {
    List<Starting.Started> started = new ArrayList<>();
    for (Roles.Spec host : roles.hosts()) {
      endPowerless(host);
      Roles.Spec spec = roles.keeperOf(host);
      ServerProcess hostProcess = process(host);
      ServerProcess keeperProcess = process(spec);
      Optional<ProcessHandle> keeper = keeperProcess.find();
      if (keeper.isEmpty()) {
        if (hostProcess.find().isEmpty()) {
          progress.accept("starting " + host.name() + " ...");
          hostProcess.forgetEarlier();
          Files.deleteIfExists(layout.outFile(host.name()));
        }
        List<String> command = new ArrayList<>(command(spec));
        command.addAll(command(host));
        keeper = Optional.of(keeperProcess.start(command, variables()));
      }
      started.add(new Starting.Started(spec, keeperProcess, keeper.get()));
      started.add(new Starting.Started(host, hostProcess, keeper.get()));
    }
    return new Starting(started);
  }

  /** Has the keeper replace its host under I/O. Returns why the keeper did not, or nothing. */
  Optional<String> replaceHost(Roles.Spec host) throws IOException, InterruptedException {
    List<String> arguments =
        List.of("--replace", "--socket", layout.keeperSocket(host.name()).toString());
    Process request =
        new ProcessBuilder(
                process(roles.keeperOf(host)).command(Roles.KEEPER, arguments, List.of()))
            .redirectErrorStream(true)
            .start();
    try {
      if (!request.waitFor(START_LIMIT)) {
        return Optional.of("its keeper does not answer");
      }
      return request.exitValue() == 0
          ? Optional.empty()
          : Optional.of(
              new String(request.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip());
    } finally {
      request.destroyForcibly();
    }
  }

  /** One that was started without root has no devices, and makes none for root either. */
  private void endPowerless(Roles.Spec host) throws IOException, InterruptedException {
    Optional<ProcessHandle> running = process(host).find();
    if (Machine.noDevices().isEmpty()
        && running.isPresent()
        && !ServerProcess.isOfRoot(running.get())) {
      progress.accept("stopping " + host.name() + ", which runs without root ...");
      process(roles.keeperOf(host)).stop(HOST_STOP_TIMEOUT);
      process(host).stop(HOST_STOP_TIMEOUT);
    }
  }

  void requireRunning(Roles.Spec host) {
    if (process(host).find().isEmpty()) {
      throw new KurveException(
          ErrorCode.UNAVAILABLE,
          host.name() + " is not running",
          "start it with `kurve playground up --dir " + ShellWord.of(layout.directory()) + "`");
    }
  }

  Roles.Spec requireHost(String host) {
    return roles.hosts().stream()
        .filter(spec -> spec.name().equals(host))
        .findFirst()
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.NOT_FOUND,
                "there is no host " + host + " in this playground",
                "its hosts are "
                    + String.join(", ", roles.hosts().stream().map(Roles.Spec::name).toList())));
  }

  ServerProcess process(Roles.Spec spec) {
    return new ServerProcess(layout, spec.name());
  }
}
