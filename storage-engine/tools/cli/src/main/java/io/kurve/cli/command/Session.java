package io.kurve.cli.command;

import io.kurve.admin.Connections;
import io.kurve.cli.output.Console;
import java.util.function.Supplier;

/** What every command is given: where to print, how to connect. */
public record Session(Console console, Connections connections) {
  Connections.Cluster servers(ClusterOptions options) {
    return connections.cluster(options.cluster());
  }

  /** Prints the command's result: the view as JSON, or the text. */
  void print(OutputOption output, Object view, Supplier<String> text) {
    console.result(output.json(), view, text);
  }
}
