package io.kurve.cli;

import io.kurve.admin.Connections;
import io.kurve.cli.command.Session;
import io.kurve.cli.output.Console;
import picocli.CommandLine.Model.CommandSpec;

/** Gives the manual's tests the command tree, which is private to this package. */
public final class CommandModel {
  private CommandModel() {}

  public static CommandSpec root() {
    try (Connections connections = new GrpcConnections()) {
      Session session = new Session(new Console(System.out, System.err), connections);
      return KurveCli.commandLine(session).getCommandSpec();
    }
  }
}
