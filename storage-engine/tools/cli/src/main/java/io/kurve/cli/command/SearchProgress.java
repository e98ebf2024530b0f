package io.kurve.cli.command;

import io.kurve.cli.output.Console;

/** Counts the backups that a search reads, and prints the count. A small bucket prints nothing. */
final class SearchProgress implements Runnable {
  private static final int BACKUPS_PER_LINE = 2000;

  private final Console console;
  private long backups;

  SearchProgress(Console console) {
    this.console = console;
  }

  @Override
  public void run() {
    if (++backups % BACKUPS_PER_LINE == 0) {
      // The operator reads the end of this line.
      console.progress("searching: " + backups + " backups read");
    }
  }
}
