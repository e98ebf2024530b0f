package io.kurve.cli.command;

import io.kurve.admin.Connections;
import io.kurve.client.BlockVolume;
import io.kurve.core.failure.Errno;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FileSystemSnapshot;
import io.kurve.core.metadata.FileSystemSnapshots.NewClone;
import io.kurve.core.metadata.FileSystemSnapshots.Source;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.core.metadata.VolumeAdmin.InBin;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.TimeSpan;
import io.kurve.fsprotocol.v1.CheckReport;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.Evict;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.metaserver.server.RecordCopy;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve fs …}. */
@Command(
    name = "fs",
    description = "Manages shared file systems, which many hosts mount at once.",
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true)
public final class FsCommand {
  private static final String EARLY_REPLIES_HELP =
      "answer changes of names and attributes before they are durable, which is faster, but a crash can undo those that nobody has synced; can't be changed later";
  static final String RESTORED_EARLY_REPLIES_HELP =
      EARLY_REPLIES_HELP + " (default: off, even if the original had it)";

  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final Duration CHECK_LIMIT = Duration.ofDays(1);
  private static final String DESTROYED =
      "is being destroyed and cannot be restored; `kurve fs list` shows it until its data is gone, unless snapshots or clones keep that data";

  private final Session session;

  public FsCommand(Session session) {
    this.session = session;
  }

  /** The verbs that are classes of their own. */
  public List<Object> subcommands() {
    return List.of(
        new FsSnapshotCommand(session),
        new FsCloneCommands.Rollback(session),
        new FsCloneCommands.Flatten(session),
        new FsCloneCommands.Upgrade(session),
        new FsBackupCommand(session),
        new RecoveryPointCommand(session),
        new FsImportCommand(session),
        new FsPrefixesCommand(session),
        new FsSalvageCommand(session),
        new FsMountCommands.Mount(session),
        new FsMountCommands.Unmount(session),
        new FsMountCommands.Warmup(session));
  }

  @Command(
      name = "create",
      description = "Creates a file system, with its data in S3 or on a volume, or as a clone.",
      mixinStandardHelpOptions = true)
  int create(
      @Parameters(paramLabel = "NAME") String name,
      @Option(
              names = "--size",
              paramLabel = "SIZE",
              description =
                  "the quota, such as 2GiB; at most 8TiB without a bucket; required without --from",
              converter = SizeConverter.class)
          @Nullable ByteSize size,
      @Option(
              names = "--from",
              paramLabel = "NAME[@SNAPSHOT]",
              description =
                  "start with the files of this snapshot, or of this file system as it is now; the clone has the same bucket and pool")
          @Nullable String from,
      @Option(names = "--snapshot-id", paramLabel = "N", description = FsSnapshotCommand.ID_HELP)
          @Nullable Long snapshotId,
      @Option(
              names = "--s3",
              paramLabel = "URL",
              description =
                  "keep the data at http[s]://HOST[:PORT]/BUCKET[/PREFIX][?region=R&style=host]; the servers take the keys from their AWS_* variables")
          @Nullable String s3,
      @Option(
              names = "--cache-mode",
              paramLabel = "through|back",
              description =
                  "through (default, unless a clone's source has back): closing a file uploads it; back: uploads happen later, and a lost node loses even synced data")
          @Nullable String cacheMode,
      @Option(
              names = "--early-replies",
              description =
                  EARLY_REPLIES_HELP
                      + " (default: off; a clone is like its source, unless you give --early-replies=false)")
          @Nullable Boolean earlyReplies,
      @Option(
              names = "--master-key",
              paramLabel = "NAME",
              description =
                  "encrypt the file system, under this master key of the MDS; a clone has that of its source")
          @Nullable String masterKey,
      @Mixin PoolOption pool,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    Optional<CacheMode> mode = Optional.ofNullable(cacheMode).map(FsCommand::cacheMode);
    Optional<Long> quota = Optional.ofNullable(size).map(ByteSize::bytes);
    Optional<MasterKeyName> encryption = Optional.ofNullable(masterKey).map(MasterKeyName::parse);
    if (snapshotId != null && (from == null || !from.contains("@"))) {
      throw invalid("--snapshot-id needs a snapshot", "add --from NAME@SNAPSHOT");
    }
    Function<String, CompletionStage<SharedFileSystem>> attempt;
    if (from == null) {
      FileSystems.NewFileSystem wanted =
          new FileSystems.NewFileSystem(
              name,
              quota.orElseThrow(() ->
                  invalid(
                      "file system " + name + " needs a quota",
                      "add --size SIZE, or --from NAME@SNAPSHOT for a clone")),
              Optional.ofNullable(s3).map(Bucket::parse),
              mode.orElse(CacheMode.THROUGH),
              Optional.empty(),
              pool.existing(() -> session.servers(cluster)),
              encryption,
              Objects.requireNonNullElse(earlyReplies, false));
      attempt = request -> fileSystems(cluster).createFileSystem(request, wanted);
    } else {
      if (s3 != null || pool.given().isPresent()) {
        throw invalid(
            "a clone shares data with its source, so it has the same bucket and pool",
            "omit --s3 and --pool");
      }
      Optional<FileSystemSnapshot> snapshot =
          from.contains("@")
              ? Optional.of(FsSnapshotCommand.find(fileSystems(cluster), from, snapshotId))
              : Optional.empty();
      SharedFileSystem original =
          snapshot.isPresent() ? snapshot.get().source() : named(cluster, from);
      if (encryption.isPresent() && !encryption.equals(original.masterKey())) {
        throw invalid(
            "a clone shares data with its source, so it is encrypted as its source is",
            "omit --master-key, or create an empty file system and copy the files");
      }
      Source source =
          snapshot.isPresent()
              ? new Source.OfSnapshot(snapshot.get().id())
              : new Source.OfFileSystem(original.id());
      NewClone clone =
          new NewClone(
              name,
              source,
              quota,
              mode,
              Optional.empty(),
              Objects.requireNonNullElse(earlyReplies, original.earlyReplies()));
      attempt = request -> fileSystems(cluster).cloneFileSystem(request, clone);
    }
    SharedFileSystem created =
        new FileSystemCreation(fileSystems(cluster), session.console()).await(name, attempt);
    created.report().stream()
        .flatMap(report -> report.notices().stream())
        .forEach(notice ->
            session.console().progress("warning: " + notice.text() + " — " + notice.cure()));
    return show(output, created, "is created");
  }

  private static KurveException invalid(String text, String remedy) {
    return new KurveException(ErrorCode.INVALID_ARGUMENT, text, remedy);
  }

  private static CacheMode cacheMode(String text) {
    return Arrays.stream(CacheMode.values())
        .filter(mode -> mode.name().equalsIgnoreCase(text))
        .findFirst()
        .orElseThrow(() ->
            new KurveException(
                ErrorCode.INVALID_ARGUMENT,
                "--cache-mode has an unknown value",
                "use through or back"));
  }

  @Command(
      name = "list",
      description = "Shows all file systems, also those in the recycle bin.",
      mixinStandardHelpOptions = true)
  int list(@Mixin ClusterOptions cluster, @Mixin OutputOption output) {
    List<FileSystemView> all =
        call(fileSystems(cluster).listFileSystems()).stream()
            .filter(one -> one.state() != State.RETAINED)
            .map(FileSystemView::of)
            .toList();
    session.print(output, Map.of("file_systems", all), () -> FileSystemView.table(all));
    return 0;
  }

  @Command(
      name = "info",
      description = "Shows one file system and the hosts that mount it.",
      mixinStandardHelpOptions = true)
  int info(
      @Parameters(paramLabel = "NAME") String name,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    SharedFileSystem found = named(cluster, name);
    Details details = new Details(session.servers(cluster), session.console());
    FileSystemView view =
        FileSystemView.of(found, details.fileSystemNotices(Optional.of(found.name())));
    session.print(output, view, view::details);
    return 0;
  }

  @Command(
      name = "resize",
      description = "Raises the quota of a file system, mounted or not.",
      mixinStandardHelpOptions = true)
  int resize(
      @Parameters(paramLabel = "NAME") String name,
      @Option(
              names = "--size",
              required = true,
              paramLabel = "SIZE",
              description = "the quota, such as 2GiB; at most 8TiB without a bucket",
              converter = SizeConverter.class)
          ByteSize size,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    SharedFileSystem resized =
        call(fileSystems(cluster).resizeFileSystem(named(cluster, name).id(), size.bytes()));
    return show(output, resized, "has " + new ByteSize(resized.quotaBytes()).toExact());
  }

  @Command(
      name = "delete",
      description = {
        "Moves a file system to the recycle bin. Refuses while it is mounted.",
        "With a retention of 0, which is a playground's default, the data is destroyed at once.",
        "Without --retention, a clone that has no data of its own is destroyed at once while its"
            + " snapshot and source exist; clone the snapshot again to get it back."
      },
      mixinStandardHelpOptions = true)
  int delete(
      @Parameters(paramLabel = "NAME") String name,
      @Option(
              names = "--retention",
              paramLabel = "TIME",
              description = "how long it can be restored; 0 destroys it at once",
              converter = TimeSpanConverter.class)
          @Nullable Duration retention,
      @Option(
              names = "--force",
              description =
                  "delete it although it may be mounted; its mounts then return I/O errors")
          boolean force,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    long id = named(cluster, name).id();
    call(fileSystems(cluster).deleteFileSystem(id, Optional.ofNullable(retention), force));
    Optional<Duration> left =
        call(fileSystems(cluster).listFileSystems()).stream()
            .filter(one -> one.id() == id)
            .flatMap(one -> one.bin().stream())
            .map(InBin::left)
            .findFirst();
    session.print(
        output,
        Map.of("name", name, "deleted", true, "left_s", left.orElse(Duration.ZERO).toSeconds()),
        () ->
            left.map(time ->
                    "file system %s is deleted; it can be restored within %s with `kurve fs restore %s`"
                        .formatted(name, TimeSpan.toHuman(time), name))
                .orElse("file system " + name + " " + DESTROYED));
    return 0;
  }

  @Command(
      name = "restore",
      description =
          "Takes the most recently created file system of this name out of the recycle bin.",
      mixinStandardHelpOptions = true)
  int restore(
      @Parameters(paramLabel = "NAME") String name,
      @Option(names = "--as", paramLabel = "NEW", description = "restore it under another name")
          @Nullable String as,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    return show(
        output,
        call(
            fileSystems(cluster)
                .restoreFileSystem(
                    newestRestorable(deleted(cluster, name)).id(),
                    Objects.requireNonNullElse(as, name))),
        "is restored");
  }

  /** If all are being purged, returns the newest, for which the MDS gives the error. */
  static SharedFileSystem newestRestorable(List<SharedFileSystem> namesakes) {
    return namesakes.reversed().stream()
        .filter(one -> one.state() == State.DELETED)
        .findFirst()
        .orElseGet(namesakes::getLast);
  }

  @Command(
      name = "recover",
      description =
          "Recovers a file system that was created after the metadata backup, from its metadata volume.",
      mixinStandardHelpOptions = true)
  int recover(
      @Parameters(paramLabel = "VOLUME", description = "its metadata volume, named recovered-ID")
          String volume,
      @Option(names = "--as", paramLabel = "NEW", description = "recover it under another name")
          @Nullable String as,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    SharedFileSystem copy = readRecord(cluster, volume);
    return show(
        output,
        call(
            fileSystems(cluster)
                .recoverFileSystem(copy, Objects.requireNonNullElse(as, copy.name()))),
        "is recovered");
  }

  private SharedFileSystem readRecord(ClusterOptions cluster, String name) {
    try (Connections.Client client = session.servers(cluster).client("fs-recover")) {
      BlockVolume volume = call(client.open(name));
      try {
        return Connections.await(RecordCopy.read(volume), LIMIT, "volume " + name);
      } finally {
        call(volume.close());
      }
    }
  }

  @Command(
      name = "purge",
      description = "Destroys all deleted file systems of this name, with their objects in S3.",
      mixinStandardHelpOptions = true)
  int purge(
      @Parameters(paramLabel = "NAME") String name,
      @Option(names = "--keep-objects", description = "leave the objects in the bucket")
          boolean keepObjects,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    deleted(cluster, name)
        .forEach(one -> call(fileSystems(cluster).purgeFileSystem(one.id(), keepObjects)));
    return done(output, name, "purged", DESTROYED);
  }

  /** What {@code fs check -o json} prints. */
  record CheckView(String name, long inodes, long slices) {}

  @Command(
      name = "check",
      description = "Checks a file system, mounted or not. Ends with 0 if it is clean.",
      mixinStandardHelpOptions = true)
  int check(
      @Parameters(paramLabel = "NAME") String name,
      @Option(names = "--data", description = "also read all data and verify its checksums")
          boolean data,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    // A check may take a day, so a short call first finds out whether the metaserver answers.
    var _ =
        ask(
            cluster,
            name,
            FileRequest.newBuilder().setListSessions(Empty.getDefaultInstance()),
            LIMIT);
    CheckReport report =
        ask(
                cluster,
                name,
                data
                    ? FileRequest.newBuilder().setCheckData(Empty.getDefaultInstance())
                    : FileRequest.newBuilder().setCheck(Empty.getDefaultInstance()),
                CHECK_LIMIT)
            .getCheck();
    if (report.getProblemCount() > 0) {
      List<String> problems = report.getProblemsList();
      problems.forEach(session.console()::progress);
      throw new KurveException(
          ErrorCode.BAD_STORE,
          "file system " + name + " is damaged; problems found: " + report.getProblemCount(),
          "restore the listed files from a snapshot or backup; if"
              + " metadata is damaged, copy the readable files to a new file system");
    }
    session.print(
        output,
        new CheckView(name, report.getInodes(), report.getSlices()),
        () -> "file system " + name + " is clean");
    return 0;
  }

  /** Which mounts {@code fs evict} fences. */
  static final class Evicted {
    @Option(names = "--host", paramLabel = "H", description = "all mounts of this host")
    @Nullable String host;

    @Option(
        names = "--session",
        paramLabel = "ID",
        description = "one mount, by the id in `kurve fs info`")
    long session;

    Evict.Builder request() {
      return host == null
          ? Evict.newBuilder().setSession(session)
          : Evict.newBuilder().setHost(host);
    }
  }

  @Command(
      name = "evict",
      description = "Fences mounts: their locks are released and their uncommitted data is lost.",
      mixinStandardHelpOptions = true)
  int evict(
      @Parameters(paramLabel = "NAME") String name,
      @ArgGroup(multiplicity = "1") Evicted evicted,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    int fenced =
        ask(cluster, name, FileRequest.newBuilder().setEvict(evicted.request()), LIMIT)
            .getSessions()
            .getSessionsCount();
    session.print(
        output,
        Map.of("fenced", fenced),
        () ->
            "mounts fenced"
                + (evicted.host == null ? "" : " on " + evicted.host)
                + ": "
                + fenced
                + (fenced == 0 ? "; `kurve fs info " + name + "` lists the mounts" : ""));
    return 0;
  }

  @Command(
      name = "adopt",
      description =
          "Takes a file system's objects in S3 from another copy of this cluster, which must be gone for good.",
      mixinStandardHelpOptions = true)
  int adopt(
      @Parameters(paramLabel = "NAME") String name,
      @Mixin ClusterOptions cluster,
      @Mixin OutputOption output) {
    if (named(cluster, name).bucket().isEmpty()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "file system " + name + " has no bucket",
          "only a file system with its data in S3 needs to be adopted");
    }
    var _ =
        ask(cluster, name, FileRequest.newBuilder().setAdopt(Empty.getDefaultInstance()), LIMIT);
    return done(output, name, "adopted", "is adopted");
  }

  FileReply ask(ClusterOptions cluster, String name, FileRequest.Builder request, Duration limit) {
    long id = named(cluster, name).id();
    // Fails if there is no metaserver, for which the call itself would wait.
    var _ = call(fileSystems(cluster).locate(id));
    FileReply reply =
        Connections.await(
            session.servers(cluster).metaserver(id).call(request.build()), limit, "the metaserver");
    if (reply.getErrno() == Errno.ENOSYS.number()) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "the metaserver of " + name + " is too old for this request",
          "upgrade the metaservers");
    }
    if (reply.getErrno() != 0) {
      throw new KurveException(
          ErrorCode.INTERNAL,
          "the metaserver of " + name + " answered with errno " + reply.getErrno(),
          "see the metaserver's log");
    }
    return reply;
  }

  private List<SharedFileSystem> deleted(ClusterOptions cluster, String name) {
    List<SharedFileSystem> all = call(fileSystems(cluster).listFileSystems());
    List<SharedFileSystem> found =
        all.stream().filter(one -> one.name().equals(name) && isDeleted(one, all)).toList();
    if (found.isEmpty()) {
      throw new KurveException(
          ErrorCode.NOT_FOUND, "the recycle bin has no file system " + name, "see `kurve fs list`");
    }
    return found;
  }

  /** What a rollback has replaced is deleted only with its successor. */
  private static boolean isDeleted(SharedFileSystem fileSystem, List<SharedFileSystem> all) {
    return switch (fileSystem.state()) {
      case CREATING, READY -> false;
      case DELETED, PURGING -> true;
      case RETAINED ->
          all.stream()
              .noneMatch(one ->
                  one.firstId() == fileSystem.firstId()
                      && (one.state() == State.READY || one.state() == State.CREATING));
    };
  }

  private int show(OutputOption output, SharedFileSystem fileSystem, String outcome) {
    session.print(
        output,
        FileSystemView.of(fileSystem),
        () -> "file system " + fileSystem.name() + " " + outcome);
    return 0;
  }

  private int done(OutputOption output, String name, String key, String outcome) {
    session.print(
        output, Map.of("name", name, key, true), () -> "file system " + name + " " + outcome);
    return 0;
  }

  private SharedFileSystem named(ClusterOptions cluster, String name) {
    return call(fileSystems(cluster).fileSystemByName(name));
  }

  private FileSystems fileSystems(ClusterOptions cluster) {
    return session.servers(cluster).fileSystems();
  }

  private static <T extends @Nullable Object> T call(CompletionStage<T> stage) {
    return Connections.await(stage, LIMIT, "the MDS");
  }
}
