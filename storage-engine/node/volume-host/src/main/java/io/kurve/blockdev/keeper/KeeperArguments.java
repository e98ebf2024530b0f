package io.kurve.blockdev.keeper;

import io.kurve.core.option.CommandLine;
import io.kurve.core.option.Option;
import io.kurve.core.option.Syntax;
import io.kurve.core.option.Syntax.Leniency;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/**
 * The command line of {@code kurve keeper}.
 *
 * @param run the volume host's run directory
 * @param output receives what the volume host prints
 * @param listener an inherited descriptor that already listens on the socket
 * @param command starts the volume host; empty when a supervisor starts it
 */
record KeeperArguments(
    Path socket,
    Path run,
    Path readyFile,
    Optional<Path> output,
    OptionalInt listener,
    List<String> command) {
  private static final String BEFORE_COMMAND = "--";

  private static final Option<String> REPLACE =
      Option.flag(
          "--replace",
          "ask the running keeper to replace its volume host with a new process of the installed"
              + " version, without failing I/O; returns once the new process is serving");
  private static final Option<Path> SOCKET =
      Option.path(
              "--socket",
              "FILE",
              "the keeper's Unix socket; pass the same path to the volume host as --keeper")
          .required();
  private static final Option<Path> RUN_DIR =
      Option.path("--run-dir", "DIR", "the volume host's run directory")
          .required()
          .onlyWithout(REPLACE);
  private static final Option<Path> READY_FILE =
      Option.path("--ready-file", "FILE", "written once the socket is listening")
          .required()
          .onlyWithout(REPLACE);
  private static final Option<Path> OUTPUT =
      Option.path("--output", "FILE", "receives what the volume host prints").onlyWithout(REPLACE);
  private static final Option<Integer> LISTENER =
      Option.of(
              "--listener",
              "N",
              "an inherited file descriptor that already listens on the socket",
              KeeperArguments::descriptor)
          .onlyWithout(REPLACE);
  private static final Option<RestartedBy> RESTARTED_BY =
      Option.of(
              "--restarted-by",
              "keeper|supervisor",
              "what starts the volume host, which needs the same option; under a supervisor,"
                  + " neither process stops while the other is down and devices are attached",
              RestartedBy::parse)
          .withDefault("keeper")
          .onlyWithout(REPLACE);

  static final Syntax SYNTAX =
      new Syntax(
          "keeper",
          """
          Holds a volume host's devices open while the volume host restarts. There are three forms:

            kurve keeper OPTIONS -- COMMAND...              the keeper runs COMMAND: kurve volume-host ...
            kurve keeper OPTIONS --restarted-by supervisor  a supervisor starts the volume host
            kurve keeper --replace --socket FILE            replaces the running volume host
          """,
          List.of(SOCKET, RUN_DIR, READY_FILE, OUTPUT, LISTENER, RESTARTED_BY, REPLACE),
          Set.of(Leniency.LAST_VALUE_WINS));

  /** With a command, {@code --help} may be meant for the volume host. */
  static boolean printHelpIfRequested(List<String> arguments) {
    return !arguments.contains(BEFORE_COMMAND) && SYNTAX.printHelpIfRequested(arguments);
  }

  static boolean isReplace(List<String> arguments) {
    return !arguments.isEmpty() && arguments.getFirst().equals(REPLACE.name());
  }

  /** The socket of the keeper that is asked to replace its volume host. */
  static Path socketOf(List<String> arguments) {
    return SYNTAX.parse(arguments).get(SOCKET);
  }

  static KeeperArguments parse(List<String> arguments) {
    int end = arguments.indexOf(BEFORE_COMMAND);
    List<String> command = end < 0 ? List.of() : arguments.subList(end + 1, arguments.size());
    CommandLine line = SYNTAX.parse(end < 0 ? arguments : arguments.subList(0, end));
    if (line.has(REPLACE)) {
      throw SYNTAX.invalid("--replace must be the first argument");
    }
    if (command.isEmpty() != (line.get(RESTARTED_BY) == RestartedBy.SUPERVISOR)) {
      throw SYNTAX.invalid(
          command.isEmpty()
              ? "the volume host's command is missing after --"
              : "--restarted-by supervisor cannot be combined with a command");
    }
    return new KeeperArguments(
        line.get(SOCKET),
        line.get(RUN_DIR),
        line.get(READY_FILE),
        line.find(OUTPUT),
        line.has(LISTENER) ? OptionalInt.of(line.get(LISTENER)) : OptionalInt.empty(),
        List.copyOf(command));
  }

  private static int descriptor(String number) {
    if (!number.matches("[0-9]{1,9}")) {
      throw new IllegalArgumentException("not the number of a file descriptor");
    }
    return Integer.parseInt(number);
  }

  RestartedBy restartedBy() {
    return command.isEmpty() ? RestartedBy.SUPERVISOR : RestartedBy.KEEPER;
  }
}
