package io.kurve.cli.command;

import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.text.Table;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.TimeSpan;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A file system as {@code kurve fs} shows it. The usage is unknown while no metaserver serves it.
 */
record FileSystemView(
    long id,
    String name,
    long sizeBytes,
    @Nullable Long usedBytes,
    @Nullable Long inodes,
    String state,
    @Nullable String s3,
    String cacheMode,
    @Nullable String metaserver,
    List<SessionView> sessions,
    @Nullable String problem,
    @Nullable Long leftS,
    String pool,
    List<Reason> notices,
    int format,
    @Nullable String origin,
    boolean flattening,
    @Nullable Long heldBytes,
    @Nullable String masterKey,
    boolean earlyReplies) {
  record SessionView(long id, String host, long unresponsiveSeconds) {}

  static FileSystemView of(SharedFileSystem fileSystem) {
    return of(fileSystem, List.of());
  }

  static FileSystemView of(SharedFileSystem fileSystem, List<Reason> notices) {
    Optional<Report> served = fileSystem.report().filter(Report::serving);
    return new FileSystemView(
        fileSystem.id(),
        fileSystem.name(),
        fileSystem.quotaBytes(),
        served.map(Report::usedBytes).orElse(null),
        served.map(Report::inodes).orElse(null),
        lower(fileSystem.state()),
        fileSystem.bucket().map(Bucket::url).orElse(null),
        lower(fileSystem.cacheMode()),
        fileSystem.metaserver().map(server -> server.address().toString()).orElse(null),
        served.stream()
            .flatMap(report -> report.sessions().stream())
            .map(session ->
                new SessionView(session.id(), session.host(), session.unresponsive().toSeconds()))
            .toList(),
        fileSystem.report().flatMap(Report::problem).orElse(null),
        fileSystem.bin().map(bin -> bin.left().toSeconds()).orElse(null),
        fileSystem.pool(),
        notices,
        fileSystem.format(),
        fileSystem.ancestry().origin().orElse(null),
        fileSystem.ancestry().flattening(),
        served
            .filter(_ -> fileSystem.bucket().isPresent())
            .map(report -> report.pins().heldBytes())
            .orElse(null),
        fileSystem.masterKey().map(MasterKeyName::value).orElse(null),
        fileSystem.earlyReplies());
  }

  static String table(List<FileSystemView> all) {
    Table table = new Table("ID", "NAME", "SIZE", "USED", "STATE", "DATA", "MOUNTED ON");
    all.forEach(one ->
        table.row(
            one.id,
            one.name,
            human(one.sizeBytes),
            human(one.usedBytes),
            one.stateWithNote(),
            one.data(),
            one.hosts()));
    return table.toString();
  }

  String details() {
    return """
    name        %s
    state       %s
    size        %s
    used        %s
    data        %s
    pool        %s
    cache mode  %s
    replies     %s
    master key  %s
    format      %d
    origin      %s
    held        %s
    metaserver  %s
    mounted on  %s
    problem     %s\
    """
            .formatted(
                name,
                state,
                human(sizeBytes),
                human(usedBytes),
                data(),
                pool,
                cacheMode,
                earlyReplies ? "early" : "when durable",
                Objects.requireNonNullElse(masterKey, "-"),
                format,
                Objects.requireNonNullElse(origin, "-") + (flattening ? " (being flattened)" : ""),
                human(heldBytes),
                Objects.requireNonNullElse(metaserver, "-"),
                orDash(sessions.stream().map(one -> one.host + " (session " + one.id + ")")),
                Objects.requireNonNullElse(problem, "-"))
        + notices.stream()
            .map(notice -> "\nnotice      " + notice.text() + " — " + notice.cure())
            .collect(Collectors.joining());
  }

  private String data() {
    return s3 == null ? "volume" : s3;
  }

  private String stateWithNote() {
    if (leftS != null) {
      return state + ", " + TimeSpan.toHuman(Duration.ofSeconds(leftS)) + " left";
    }
    return problem == null ? state : state + ", with a problem";
  }

  private String hosts() {
    return orDash(sessions.stream().map(SessionView::host).distinct());
  }

  private static String orDash(Stream<String> items) {
    return items.reduce((before, next) -> before + ", " + next).orElse("-");
  }

  private static String human(@Nullable Long bytes) {
    return bytes == null ? "-" : new ByteSize(bytes).toHuman();
  }

  private static String lower(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
