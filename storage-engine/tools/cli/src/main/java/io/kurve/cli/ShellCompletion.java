package io.kurve.cli;

import io.kurve.admin.Connections;
import io.kurve.cli.command.Session;
import io.kurve.cli.output.Console;
import picocli.AutoComplete;

/** Prints the completion script for bash and zsh that build/package puts in the archive. */
public final class ShellCompletion {
  private ShellCompletion() {}

  public static void main(String[] arguments) {
    Console console = new Console(System.out, System.err);
    try (Connections connections = new GrpcConnections()) {
      Session session = new Session(console, connections);
      console.out().println(AutoComplete.bash("kurve", KurveCli.commandLine(session)));
    }
  }
}
