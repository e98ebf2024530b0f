package io.kurve.cli.command;

import io.kurve.backup.AbandonedRestores;
import io.kurve.cli.output.Console;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.SharedFileSystem;
import java.util.List;
import java.util.function.Function;

/**
 * Lets each restore and import remove what abandoned ones have left. A failure is only a warning.
 */
record RestoreCleanup(FileSystemConnection connection, Console console) {
  void after(SharedFileSystem restored) {
    report("volume", restores -> restores.deleteSuperseded(restored.name()));
    restored
        .bucket()
        .ifPresent(bucket ->
            report("prefix", restores -> restores.collect(connection.repository(bucket))));
  }

  private void report(String kind, Function<AbandonedRestores, List<String>> deletion) {
    try {
      deletion
          .apply(new AbandonedRestores(connection))
          .forEach(
              name -> console.progress(kind + " " + name + " of an abandoned restore is deleted"));
    } catch (KurveException failure) {
      console.progress(
          "warning: abandoned restores are left for a later command: " + failure.text());
    }
  }
}
