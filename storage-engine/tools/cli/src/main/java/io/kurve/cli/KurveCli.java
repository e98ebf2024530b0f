package io.kurve.cli;

import io.kurve.admin.ClusterFile;
import io.kurve.admin.Connections;
import io.kurve.cli.command.BackupBatchCommand;
import io.kurve.cli.command.BackupCommand;
import io.kurve.cli.command.BatchCommand;
import io.kurve.cli.command.BenchCommand;
import io.kurve.cli.command.ClusterCommand;
import io.kurve.cli.command.ClusterOptions;
import io.kurve.cli.command.CopysetCommand;
import io.kurve.cli.command.DashboardCommand;
import io.kurve.cli.command.DiskCommand;
import io.kurve.cli.command.FsCommand;
import io.kurve.cli.command.MakeCertificatesCommand;
import io.kurve.cli.command.MasterKeyCommand;
import io.kurve.cli.command.MetadataCommand;
import io.kurve.cli.command.PathConverter;
import io.kurve.cli.command.PlaygroundCommand;
import io.kurve.cli.command.PoolCommand;
import io.kurve.cli.command.RecoverCommand;
import io.kurve.cli.command.ScrubCommand;
import io.kurve.cli.command.Session;
import io.kurve.cli.command.SnapshotCommand;
import io.kurve.cli.command.StoreCommand;
import io.kurve.cli.command.VolumeCommand;
import io.kurve.cli.command.WhyCommand;
import io.kurve.cli.output.Console;
import io.kurve.cli.output.ShownCommands;
import io.kurve.core.Release;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.ExitCode;
import io.kurve.core.failure.KurveException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** The command line: parses, runs one command, turns errors into one line and an exit code. */
public final class KurveCli {
  private static final Pattern JSON = Pattern.compile("(^| )(-o[ =]?|--output[ =])json( |$)");

  private KurveCli() {}

  @Command(
      name = "kurve",
      description = {
        "Replicated block volumes and shared file systems, with snapshots and backups.",
        "",
        "Start with `kurve playground`: a complete cluster on this machine."
      },
      synopsisSubcommandLabel = "COMMAND",
      mixinStandardHelpOptions = true,
      version = "kurve " + Release.VERSION,
      exitCodeListHeading = "%nExit codes:%n",
      footer = {
        "",
        "Servers: kurve mds, kurve chunkserver, kurve metaserver, kurve volume-host and kurve keeper, each with"
            + " --help.",
        "In Kubernetes also: kurve operator, kurve csi and kurve disk-agent.",
        "Select a cluster with --cluster FILE, with --dir D for a playground, or with a"
            + " kurve.yaml in the current folder."
      })
  private static final class Root {}

  /** Runs a command and gives its exit code. */
  public static int run(String... arguments) {
    return run(System.out, System.err, arguments);
  }

  /** The same for who reads what it prints. */
  public static int run(PrintStream output, PrintStream errors, String... arguments) {
    PrintStream out = new PrintStream(output, false, StandardCharsets.UTF_8);
    Console console = new Console(out, errors);
    console.show(ShownCommands.of(System.getProperty("kurve.command", "kurve"), System.getenv()));
    try (Connections connections = new GrpcConnections()) {
      String[] words = withHelp(arguments);
      return commandLine(new Session(console, connections), words).execute(words);
    } finally {
      out.flush();
    }
  }

  /** As people type it elsewhere: {@code help volume} is {@code volume --help}. */
  static String[] withHelp(String[] arguments) {
    return arguments.length > 0 && arguments[0].equals("help")
        ? Stream.concat(Arrays.stream(arguments).skip(1), Stream.of("--help"))
            .toArray(String[]::new)
        : arguments;
  }

  private static CommandLine withVerbs(Object command, Session session) {
    CommandLine line = new CommandLine(command);
    if (command instanceof FsCommand fs) {
      fs.subcommands().forEach(line::addSubcommand);
      Objects.requireNonNull(line.getSubcommands().get("backup")).addSubcommand(batch(session));
    } else if (command instanceof BackupCommand backup) {
      backup.subcommands().forEach(line::addSubcommand);
      line.addSubcommand(batch(session));
    } else if (command instanceof ClusterCommand) {
      line.addSubcommand(new MakeCertificatesCommand(session));
    }
    return line;
  }

  /** The commands of a batch share the connections to the MDS. */
  private static BackupBatchCommand batch(Session session) {
    return new BackupBatchCommand(
        session.console(),
        (console, words) ->
            commandLine(new Session(console, session.connections()), words).execute(words));
  }

  /** With only the command that the words name, if any: picocli is slow to read all. */
  static CommandLine commandLine(Session session, String... words) {
    List<Object> all =
        List.of(
            new PlaygroundCommand(session),
            new VolumeCommand(session),
            new SnapshotCommand(session),
            new BackupCommand(session),
            new FsCommand(session),
            new DiskCommand(session),
            new PoolCommand(session),
            new MasterKeyCommand(session),
            new ClusterCommand(session),
            new DashboardCommand(session),
            new ScrubCommand(session),
            new StoreCommand(session),
            new CopysetCommand(session),
            new MetadataCommand(session),
            new RecoverCommand(session),
            new BenchCommand(session),
            new WhyCommand(session),
            new BatchCommand(one -> commandLine(session, one).execute(one)));
    String first = words.length == 0 ? "" : words[0];
    List<Object> named =
        all.stream()
            .filter(command -> command.getClass().getAnnotation(Command.class).name().equals(first))
            .toList();
    CommandLine line = new CommandLine(new Root());
    (named.isEmpty() ? all : named)
        .forEach(command -> line.addSubcommand(withVerbs(command, session)));
    Map<String, String> codes = new LinkedHashMap<>();
    Arrays.stream(ExitCode.values())
        .forEach(code -> codes.put(" " + code.number(), code.meaning()));
    line.getCommandSpec().usageMessage().exitCodeList(codes);
    line.setCaseInsensitiveEnumValuesAllowed(true);
    line.registerConverter(Path.class, new PathConverter());
    line.setExecutionStrategy(parsed -> {
      session.console().show(shown(session.console().commands(), parsed));
      return new CommandLine.RunLast().execute(parsed);
    });
    line.setExecutionExceptionHandler(
        (e, _, parsed) -> explain(session.console(), wantsJson(parsed.originalArgs()), e));
    line.setParameterExceptionHandler(
        (e, given) -> session.console().failure(wantsJson(List.of(given)), Wording.of(e)));
    line.setErr(new PrintWriter(session.console().err(), true, StandardCharsets.UTF_8));
    line.setOut(new PrintWriter(session.console().out(), true, StandardCharsets.UTF_8));
    return line;
  }

  /** Also of words that are wrong in another place. */
  private static boolean wantsJson(List<String> words) {
    String all = String.join(" ", words).toLowerCase(Locale.ROOT);
    return JSON.matcher(all).find();
  }

  /**
   * The cluster that was chosen by an option of the command; or a playground that other commands
   * would not find, because the file of another cluster is here too.
   */
  private static ShownCommands shown(ShownCommands before, ParseResult parsed) {
    ParseResult last = parsed;
    while (last.hasSubcommand()) {
      last = last.subcommand();
    }
    for (String option : List.of("--dir", "--cluster")) {
      OptionSpec chosen = last.matchedOption(option);
      if (chosen != null) {
        return before.choosing(option, chosen.originalStringValues().getLast());
      }
    }
    boolean hidden =
        parsed.hasSubcommand()
            && parsed.subcommand().commandSpec().name().equals("playground")
            && Files.exists(Path.of(ClusterFile.NAME));
    return hidden ? before.choosing("--dir", ClusterOptions.DEFAULT_PLAYGROUND) : before;
  }

  private static int explain(Console console, boolean asJson, Exception e) {
    KurveException known = Wording.of(e);
    int exit = console.failure(asJson, known);
    if (known.code() == ErrorCode.INTERNAL && !(e instanceof KurveException)) {
      e.printStackTrace(console.err());
    }
    return exit;
  }
}
