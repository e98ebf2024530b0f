package io.kurve.metaserver.maintenance;

import com.google.protobuf.ByteString;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.CheckReport;
import io.kurve.metaserver.namespace.Namespace;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.EntryRecord;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The problems that a check has found, each with the path of its file. Used on the event loop. */
final class Findings {
  /** Keeps the report within one reply. */
  private static final int MAX_LISTED_CHARS = 256 << 10;

  /** Also ends the search in a directory that is its own ancestor. */
  private static final int MAX_PATH_BYTES = 4096;

  private static final ByteString SLASH = ByteString.copyFromUtf8("/");

  /**
   * What a problem is about.
   *
   * @param below the path from the inode downwards; empty, or starting with a slash
   */
  record Subject(long inode, ByteString below) {
    static final Subject FILE_SYSTEM = of(0);

    static Subject of(long inode) {
      return new Subject(inode, ByteString.EMPTY);
    }

    static Subject entry(long directory, ByteString name) {
      return new Subject(directory, SLASH.concat(name));
    }
  }

  private final Namespace namespace;
  private final Set<String> listed = new LinkedHashSet<>();
  private long listedChars;
  private long unlisted;

  Findings(Namespace namespace) {
    this.namespace = namespace;
  }

  /** One call at a time. A file with several names is listed under the first. */
  CompletionStage<?> add(Subject subject, String problem) {
    if (listedChars >= MAX_LISTED_CHARS) {
      unlisted++;
      return CompletableFuture.completedStage(true);
    }
    CompletionStage<String> line =
        subject.equals(Subject.FILE_SYSTEM)
            ? CompletableFuture.completedStage(problem)
            : path(subject).thenApply(path -> path + ": " + problem);
    return line.thenAccept(found -> listedChars += listed.add(found) ? found.length() : 0);
  }

  CheckReport addTo(CheckReport.Builder report) {
    return report.addAllProblems(listed).setProblemCount(listed.size() + unlisted).build();
  }

  /** A path that cannot be followed to the root starts with an inode's number. */
  private CompletionStage<String> path(Subject subject) {
    String below = subject.below().toStringUtf8().replaceAll("\\p{Cc}", "?");
    if (subject.inode() == FileLimits.ROOT_INODE) {
      return CompletableFuture.completedStage(below.isEmpty() ? "/" : below);
    }
    CompletionStage<String> partial =
        CompletableFuture.completedStage("<inode %d>%s".formatted(subject.inode(), below));
    if (subject.below().size() > MAX_PATH_BYTES) {
      return partial;
    }
    return namespace
        .transact(records -> fromParent(records, subject))
        .exceptionallyCompose(failure ->
            Check.isDamage(failure)
                ? CompletableFuture.completedStage(Optional.empty())
                : CompletableFuture.failedStage(failure))
        .thenCompose(higher -> higher.map(this::path).orElse(partial));
  }

  private static Optional<Subject> fromParent(Records records, Subject subject) {
    return records.scan(Table.LINKS.key(subject.inode()), 1).stream()
        .findFirst()
        .map(Records.Row::key)
        .flatMap(link ->
            records
                .get(Table.COOKIES.key(link.number(1), link.number(2)), EntryRecord.parser())
                .map(entry ->
                    Subject.entry(link.number(1), entry.getName().concat(subject.below()))));
  }
}
