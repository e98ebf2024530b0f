package io.kurve.dist.harness;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.stream.Stream;

/**
 * What a failed run says beside its finding. A seed does not bring a race back, and of a run on
 * another machine only the message may be left.
 */
final class Evidence {
  private static final int JOURNAL_LINES = 30;
  private static final int LOG_LINES = 6;
  private static final int LONGEST_LINE = 240;

  private Evidence() {}

  /** The last things that were done, and the last complaints of each server. */
  static String of(Path journal, List<Server> servers) throws IOException {
    StringBuilder all = new StringBuilder(last(Files.readAllLines(journal), JOURNAL_LINES));
    for (Server server : servers) {
      all.append("\n  ").append(server.name()).append(server.pid().isPresent() ? "" : ", dead");
      if (Files.exists(server.log())) {
        try (Stream<String> lines = Files.lines(server.log())) {
          all.append(last(complaints(lines), LOG_LINES));
        }
      }
    }
    return all.toString();
  }

  /** Of lines that differ only in figures the last, in the order of their times. */
  private static List<String> complaints(Stream<String> log) {
    SequencedMap<String, String> kinds = new LinkedHashMap<>();
    log.filter(line -> line.contains(" WARN ") || line.contains(" ERROR "))
        .forEach(line -> kinds.putLast(line.replaceAll("\\p{XDigit}*\\d\\p{XDigit}*", ""), line));
    return List.copyOf(kinds.values());
  }

  private static String last(List<String> lines, int count) {
    return lines.stream()
        .skip(Math.max(0, lines.size() - count))
        .map(line -> "\n    " + line.substring(0, Math.min(line.length(), LONGEST_LINE)))
        .collect(joining());
  }
}
