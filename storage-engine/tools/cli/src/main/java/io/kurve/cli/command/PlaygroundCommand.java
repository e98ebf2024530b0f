package io.kurve.cli.command;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.text.ShellWord;
import io.kurve.core.text.Table;
import io.kurve.core.unit.ByteSize;
import io.kurve.linux.posix.MountPoints;
import io.kurve.mds.MetadataFiles;
import io.kurve.playground.Layout;
import io.kurve.playground.Machine;
import io.kurve.playground.Playground;
import io.kurve.playground.PlaygroundMaker;
import io.kurve.playground.PlaygroundMaker.Wanted;
import io.kurve.playground.PlaygroundRecovery;
import io.kurve.playground.PlaygroundStatus;
import io.kurve.playground.PlaygroundStatus.ProcessStatus;
import io.kurve.playground.Settings;
import io.kurve.playground.TlsSetting;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve playground …}. */
@Command(
    name = "playground",
    description = {
      "Runs a complete cluster on this machine, to try Kurve out: one MDS, three "
          + "chunkservers on files, a metaserver, a volume host, and a volume 'demo' as a block device "
          + "(the device needs root and Linux). With space to spare, it also mounts a file system 'shared'.",
      "The default command is up."
    },
    synopsisSubcommandLabel = "[COMMAND]",
    mixinStandardHelpOptions = true)
public final class PlaygroundCommand implements Callable<Integer> {
  private final Session session;

  @Mixin final Shape shape = new Shape();
  @Mixin final OutputOption output = new OutputOption();

  public PlaygroundCommand(Session session) {
    this.session = session;
  }

  /** The options of up; without a value they mean "as it is, or the default". */
  public static final class Shape {
    @Option(
        names = "--dir",
        paramLabel = "D",
        defaultValue = ClusterOptions.DEFAULT_PLAYGROUND,
        description = "the playground's folder (default: ./playground)")
    Path directory = Path.of(ClusterOptions.DEFAULT_PLAYGROUND);

    @Option(
        names = "--size",
        paramLabel = "SIZE",
        converter = SizeConverter.class,
        description =
            "size of the volume demo, such as 64MiB; without a unit: bytes (default:"
                + " 512MiB; on disks of another size, 4GiB if that leaves 1GiB free, or else"
                + " half of their capacity)")
    @Nullable ByteSize size;

    @Option(
        names = "--disk-size",
        paramLabel = "SIZE",
        converter = SizeConverter.class,
        description =
            "size of each chunkserver's disk (default: 2560MiB, up to 8GiB for a larger --size, or less to fit the free space; at least 512MiB)")
    @Nullable ByteSize diskSize;

    @Option(
        names = "--disks",
        paramLabel = "N",
        description = "number of chunkservers (default: 3)")
    @Nullable Integer disks;

    @Option(
        names = "--zones",
        paramLabel = "N",
        description = "spread the chunkservers over N zones, and the replicas too (default: none)")
    @Nullable Integer zones;

    @Option(
        names = "--pools",
        paramLabel = "NAME",
        split = ",",
        description = "further pools, such as ssd,hdd; each gets three more chunkservers")
    @Nullable List<String> pools;

    @Option(
        names = "--hosts",
        paramLabel = "N",
        description = "number of volume hosts (default: 1)")
    @Nullable Integer hosts;

    @Option(
        names = "--copysets",
        paramLabel = "N",
        description = "number of replica groups that the default pool starts with (default: 16)")
    @Nullable Integer copysets;

    @Option(
        names = "--mds",
        paramLabel = "N",
        description =
            "number of MDS processes, one of them the leader (default: 1; more need --etcd)")
    @Nullable Integer mds;

    @Option(
        names = "--etcd",
        description = "keep the metadata in etcd, which must be installed on this machine")
    boolean etcd;

    @Option(
        names = "--grace",
        paramLabel = "T",
        converter = TimeSpanConverter.class,
        description =
            "how long a disk may be down before its replicas are rebuilt on other disks,"
                + " such as 20s "
                + "(default: 10m)")
    @Nullable Duration grace;

    @Option(
        names = "--tls",
        paramLabel = "MODE",
        description =
            "off, optional or required; also switches a running playground. TLS comes with a master key 'default', which works once TLS is required (default: as before; at first, off)")
    @Nullable TlsSetting tls;

    @Option(
        names = "--base-port",
        paramLabel = "PORT",
        description =
            "the first of the playground's ports, all on loopback (default: any free range)")
    @Nullable Integer basePort;

    @Option(
        names = "--from-disks",
        description =
            "recover a playground that has lost its metadata; the folder needs only the files chunkserver-N/disk, and master-keys for encrypted volumes")
    boolean fromDisks;

    @Option(
        names = "--accept-loss",
        description =
            "with --from-disks: recover although copysets have lost most or all of their disks, and the data that only those disks held")
    boolean acceptLoss;

    @Option(
        names = {"--yes", "-y"},
        description = "no effect: up never asks for confirmation")
    boolean yes;
  }

  /** The folder, for commands that need no more. */
  public static final class Folder {
    @Option(
        names = "--dir",
        paramLabel = "D",
        defaultValue = ClusterOptions.DEFAULT_PLAYGROUND,
        description = "the playground's folder (default: ./playground)")
    Path directory = Path.of(ClusterOptions.DEFAULT_PLAYGROUND);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    return up(shape, output);
  }

  @Command(
      name = "up",
      description = {
        "Creates the playground, or starts the stopped processes of an existing one.",
        "Returns when everything is ready. If a chunkserver does not start but the others"
            + " can serve without it, the command still attaches the volume, reports the cause"
            + " and exits with an error."
      },
      mixinStandardHelpOptions = true)
  int up(@Mixin Shape shape, @Mixin OutputOption output) throws IOException, InterruptedException {
    if (shape.acceptLoss && !shape.fromDisks) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT, "--accept-loss is for --from-disks", "give both or neither");
    }
    Layout layout = layout(shape.directory);
    Playground.Up up;
    try (Closeable _ = Machine.reserve(layout);
        Closeable _ = ifInterrupted()) {
      Wanted wanted =
          new Wanted(
              Optional.ofNullable(shape.size).map(ByteSize::bytes),
              Optional.ofNullable(shape.diskSize).map(ByteSize::bytes),
              Optional.ofNullable(shape.disks),
              Optional.ofNullable(shape.hosts),
              Optional.ofNullable(shape.basePort),
              new PlaygroundMaker.Metadata(
                  Optional.ofNullable(shape.mds), shape.etcd, Optional.ofNullable(shape.copysets)),
              Optional.ofNullable(shape.grace),
              Optional.ofNullable(shape.zones),
              Objects.requireNonNullElse(shape.pools, List.of()));
      Consumer<String> progress = session.console()::progress;
      Settings settings =
          shape.fromDisks
              ? new PlaygroundRecovery(layout, progress)
                  .prepare(
                      wanted,
                      (copy, present) ->
                          MetadataFiles.recoveryNeeds(copy, present, shape.acceptLoss))
              : new PlaygroundMaker(layout, progress).findOrMake(wanted);
      up = playground(layout, settings).up(Optional.ofNullable(shape.tls));
    }
    Optional<Path> shared =
        MountPoints.isMounted(layout.shared()) ? Optional.of(layout.shared()) : Optional.empty();
    session.print(output, up.status(), () -> whatToTry(layout.directory(), up, shared));
    if (up.missing().isPresent()) {
      throw up.missing().get();
    }
    return 0;
  }

  /** Servers outlive this command, also one that is ended half way. */
  private Closeable ifInterrupted() {
    Thread notice =
        new Thread(
            () ->
                session
                    .console()
                    .progress(
                        "interrupted: the processes already started keep running; `kurve"
                            + " playground up` continues the start, `kurve playground down`"
                            + " stops them"),
            "interrupted");
    Runtime.getRuntime().addShutdownHook(notice);
    return () -> {
      try {
        boolean unused = Runtime.getRuntime().removeShutdownHook(notice);
      } catch (IllegalStateException ending) {
        // It says so now.
        return;
      }
    };
  }

  private String whatToTry(Path directory, Playground.Up up, Optional<Path> shared) {
    PlaygroundStatus status = up.status();
    String kurve = session.console().commands().called();
    String dir = shown(directory);
    StringBuilder text = new StringBuilder(isUp(up)).append("\n");
    shared.ifPresent(path -> text.append("File system shared is mounted at " + path + ".\n"));
    if (status.device() == null) {
      text.append("No block device: ")
          .append(
              Machine.noDevices()
                  .orElse("volume demo is not attached: `kurve volume attach demo" + dir + "`"))
          .append("\n\nTry next:\n");
    } else {
      text.append(
          """
          Volume demo is the block device /dev/kurve/demo (%s).

          Try next:
            %smkdir -p /mnt/demo && mount /dev/kurve/demo /mnt/demo
          """
              .formatted(status.device(), isEmpty(status) ? "mkfs.ext4 /dev/kurve/demo && " : ""));
    }
    return text.append(
            """
              %1$s cluster status%2$s
              %1$s bench%2$s
              %1$s playground down%2$s
            """
                .formatted(kurve, dir))
        .toString();
  }

  /** It serves also when a chunkserver could not be started. */
  static String isUp(Playground.Up up) {
    String dead = dead(up.status());
    if (!dead.isEmpty()) {
      return "The playground serves without " + dead + ", which did not start.";
    }
    return up.missing().isEmpty()
        ? "The playground is up."
        : "The playground serves, but not every chunkserver was ready in time.";
  }

  private static String dead(PlaygroundStatus status) {
    return status.processes().stream()
        .filter(process -> process.pid() == null)
        .map(ProcessStatus::name)
        .collect(Collectors.joining(", "));
  }

  private static boolean isEmpty(PlaygroundStatus status) {
    return status.volume() != null && Long.valueOf(0).equals(status.volume().mappedBytes());
  }

  private static String shown(Path directory) {
    Path usual = Path.of(ClusterOptions.DEFAULT_PLAYGROUND).toAbsolutePath();
    return directory.equals(usual) ? "" : " --dir " + ShellWord.of(directory);
  }

  @Command(
      name = "status",
      description = "Shows the processes, the volume and its device.",
      mixinStandardHelpOptions = true)
  int status(@Mixin Folder folder, @Mixin OutputOption output) {
    PlaygroundStatus status = existing(folder).status();
    session.print(output, status, () -> text(status));
    return 0;
  }

  static String text(PlaygroundStatus status) {
    Table table = new Table("PROCESS", "PID", "ADDRESS", "METRICS", "STORE");
    status
        .processes()
        .forEach(process ->
            table.row(
                Boolean.TRUE.equals(process.leader())
                    ? process.name() + " (leads)"
                    : process.name(),
                process.pid() == null ? "not running" : process.pid(),
                process.address(),
                process.metrics() == null ? "-" : "http://" + process.metrics() + "/metrics",
                process.store()));
    String device = status.device() == null ? "none" : status.device() + " (/dev/kurve/demo)";
    String volume =
        status.volume() == null ? "unknown" : new ByteSize(status.volume().sizeBytes()).toHuman();
    String dead = dead(status);
    String cure =
        dead.isEmpty()
            ? ""
            : "%nnot running: %s — start the missing processes with `kurve playground up`"
                .formatted(dead);
    return "device: %s%nvolume demo: %s%n%n%s%s".formatted(device, volume, table, cure);
  }

  @Command(
      name = "down",
      description = {
        "Stops all processes and removes the devices; the data stays for the next up.",
        "Refuses while a device is mounted."
      },
      mixinStandardHelpOptions = true)
  int down(@Mixin Folder folder, @Mixin OutputOption output)
      throws IOException, InterruptedException {
    existing(folder).down();
    session.print(
        output,
        Map.of("down", true),
        () -> "The playground is down; `kurve playground up` starts it again with its data.");
    return 0;
  }

  @Command(
      name = "destroy",
      description =
          "Takes the playground down and removes it with all its data. Asks for confirmation.",
      mixinStandardHelpOptions = true)
  int destroy(
      @Mixin Folder folder,
      @Option(
              names = {"--yes", "-y"},
              description = "do not ask for confirmation")
          boolean yes,
      @Mixin OutputOption output)
      throws IOException, InterruptedException {
    Playground playground = existing(folder);
    if (!yes && !confirmed(playground.layout().directory())) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT, "nothing was destroyed", "answer yes, or pass --yes");
    }
    playground.destroy();
    session.print(output, Map.of("destroyed", true), () -> "The playground and its data are gone.");
    return 0;
  }

  private boolean confirmed(Path directory) throws IOException {
    session
        .console()
        .progress(
            "All data of the playground in " + directory + " will be lost. Type yes to continue:");
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    return "yes".equals(in.readLine());
  }

  @Command(
      name = "logs",
      description = "Prints the log of one process, such as mds-1, chunkserver-2 or host-1.",
      mixinStandardHelpOptions = true)
  int logs(@Parameters(paramLabel = "PROCESS") String process, @Mixin Folder folder)
      throws IOException {
    for (Path log : existing(folder).logs(process)) {
      if (Files.exists(log)) {
        try (Stream<String> lines = Files.lines(log)) {
          lines.forEach(session.console().out()::println);
        }
      }
    }
    return 0;
  }

  @Command(
      name = "telemetry",
      description = {
        "Shows or changes the log level, the log format and the traces of the named servers, or of all.",
        "Running servers follow within a second. A dash stands for the server's environment, or the default."
      },
      mixinStandardHelpOptions = true)
  int telemetry(
      @Parameters(paramLabel = "PROCESS", arity = "0..*") @Nullable List<String> processes,
      @Mixin TelemetryOptions options,
      @Mixin Folder folder,
      @Mixin OutputOption output)
      throws IOException {
    List<TelemetryOptions.Server> servers =
        TelemetryOptions.servers(
            existing(folder)
                .telemetry()
                .change(
                    Objects.requireNonNullElse(processes, List.of()),
                    options.reset,
                    options.changes()));
    session.print(output, Map.of("processes", servers), () -> TelemetryOptions.text(servers));
    return 0;
  }

  private Playground existing(Folder folder) {
    Layout layout = layout(folder.directory);
    Settings settings =
        Settings.read(layout.directory())
            .orElseThrow(() -> ClusterOptions.noPlayground(layout.directory()));
    return playground(layout, settings);
  }

  private Playground playground(Layout layout, Settings settings) {
    return new Playground(layout, settings, session.connections(), session.console()::progress);
  }

  private static Layout layout(Path directory) {
    return new Layout(directory.toAbsolutePath().normalize());
  }
}
