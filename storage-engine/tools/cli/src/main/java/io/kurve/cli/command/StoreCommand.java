package io.kurve.cli.command;

import io.kurve.chunkserver.server.DiskCheck;
import io.kurve.chunkserver.server.StoreCreation;
import io.kurve.chunkserver.store.FormatRequest;
import io.kurve.chunkserver.store.StoreCheck;
import io.kurve.chunkserver.store.StoreFinding;
import io.kurve.chunkserver.store.StoreIdentity;
import io.kurve.chunkserver.store.StoreInspection;
import io.kurve.chunkserver.store.StoreInspector;
import io.kurve.chunkserver.store.StoredCopy;
import io.kurve.core.disk.Disk;
import io.kurve.core.disk.FileDisk;
import io.kurve.core.disk.Preallocation;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.ExitCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskCopies.CopyHeader;
import io.kurve.core.text.Table;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Count;
import io.kurve.core.unit.Geometry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve store …}. */
@Command(
    name = "store",
    description = "Formats the store of a new chunkserver, or inspects the store of a stopped one.",
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true)
public final class StoreCommand {
  /** As stat(2) has them. */
  private static final int FILE_TYPE = 0170000;

  private static final int REGULAR_FILE = 0100000;
  private static final int BLOCK_DEVICE = 0060000;

  private final Session session;

  public StoreCommand(Session session) {
    this.session = session;
  }

  record CopysetView(
      long copyset,
      long generation,
      long term,
      long index,
      boolean installing,
      int slots,
      List<Long> members) {}

  record InspectView(
      String path,
      int formatVersion,
      String cluster,
      String store,
      long chunkserver,
      long starts,
      boolean closedCleanly,
      long sizeBytes,
      int slots,
      int slotsUsed,
      List<String> superblocks,
      List<CopysetView> copysets,
      Optional<CopyHeader> metadataCopy) {}

  record FormatView(String path, String cluster, String store, long sizeBytes) {}

  @Command(
      name = "format",
      description = {
        "Formats a block device or file as a new, empty store for a chunkserver of a cluster.",
        "Refuses a disk that holds anything."
      },
      mixinStandardHelpOptions = true)
  int format(
      @Parameters(paramLabel = "PATH", description = "a block device or file") Path path,
      @Option(
              names = "--cluster-id",
              required = true,
              paramLabel = "ID",
              description = "the cluster's id; for a new cluster, any UUID")
          String cluster,
      @Option(
              names = "--size",
              paramLabel = "SIZE",
              converter = SizeConverter.class,
              description = "first create a new file of this size; use at least 512MiB")
          @Nullable ByteSize size,
      @Mixin OutputOption output)
      throws IOException {
    ClusterId id = clusterId(cluster);
    if (size != null) {
      if (Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
        throw new KurveException(
            ErrorCode.ALREADY_EXISTS,
            path + " already exists",
            "omit --size to format the existing file, or name a new file");
      }
      new Preallocation().createFile(path, size);
    } else if (Files.notExists(path)) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          path + " does not exist",
          "correct the path, or add --size to create a file");
    }
    requireFileOrBlockDevice(path);
    StoreIdentity identity =
        new StoreIdentity(
            id, new StoreId(UUID.randomUUID()), Instant.now().truncatedTo(ChronoUnit.MILLIS));
    try (Disk disk = FileDisk.open(path)) {
      StoreCreation.format(disk, FormatRequest.of(identity));
      // Only a warning, because released versions accept such disks.
      if (disk.sizeBytes() < Geometry.MIN_DISK_BYTES) {
        session
            .console()
            .progress(
                "warning: %s has only %s, so it will hold little or no data — use a disk of at least %s"
                    .formatted(
                        path,
                        new ByteSize(disk.sizeBytes()).toHuman(),
                        new ByteSize(Geometry.MIN_DISK_BYTES).toHuman()));
      }
      session.print(
          output,
          new FormatView(
              path.toString(), id.toString(), identity.store().toString(), disk.sizeBytes()),
          () -> path + " is store " + identity.store() + " of cluster " + id);
    }
    return 0;
  }

  static ClusterId clusterId(String text) {
    try {
      return ClusterId.parse(text);
    } catch (IllegalArgumentException e) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT, "'" + text + "' is not a cluster id", "give a UUID", e);
    }
  }

  record CheckView(
      String path,
      boolean clean,
      long blocks,
      long bytes,
      long damagedBlocks,
      long logRecords,
      List<StoreFinding> findings,
      long findingsLeftOut) {}

  @Command(
      name = "inspect",
      description = "Shows what a device or file holds: cluster, store, geometry, copysets.",
      mixinStandardHelpOptions = true)
  int inspect(
      @Parameters(paramLabel = "PATH", description = "a block device or file") Path path,
      @Mixin OutputOption output)
      throws IOException {
    try (Disk disk = open(path)) {
      StoreInspection inspection = StoreInspector.inspect(disk);
      session.print(output, view(inspection), () -> text(inspection));
      return 0;
    }
  }

  @Command(
      name = "check",
      description = {
        "Verifies every checksum of a device or file: superblocks, log, checkpoints, "
            + "headers, blocks. A torn log tail left by a crash does not count as damage.",
        "The blocks checked are those of the chunks in the last checkpoint; later writes"
            + " are only in the log.",
        "Exits with 10 if damage is found."
      },
      mixinStandardHelpOptions = true)
  int check(
      @Parameters(paramLabel = "PATH", description = "a block device or file") Path path,
      @Mixin OutputOption output)
      throws IOException {
    try (Disk disk = open(path)) {
      DiskCheck check = DiskCheck.run(disk);
      session.print(
          output,
          new CheckView(
              disk.name(),
              check.findings().isEmpty(),
              check.store().counts().blocksChecked(),
              check.store().counts().bytesChecked(),
              check.store().counts().damagedBlocks(),
              check.logRecords(),
              check.findings(),
              check.store().findingsLeftOut()),
          () -> text(disk.name(), check));
      return check.findings().isEmpty() ? 0 : ExitCode.FINDINGS.number();
    }
  }

  private static boolean isFileOrBlockDevice(Path path) throws IOException {
    int type = (Integer) Files.getAttribute(path, "unix:mode") & FILE_TYPE;
    return type == REGULAR_FILE || type == BLOCK_DEVICE;
  }

  private static void requireFileOrBlockDevice(Path path) throws IOException {
    if (!Files.exists(path)) {
      throw new KurveException(
          ErrorCode.NOT_FOUND, path + " does not exist", "name a block device or a file");
    }
    if (Files.isDirectory(path)) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT, path + " is a folder", "name a block device or a file");
    }
    if (!isFileOrBlockDevice(path)) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          path + " is neither a block device nor a file",
          "name a block device or a file");
    }
  }

  private static Disk open(Path path) throws IOException {
    requireFileOrBlockDevice(path);
    try {
      return FileDisk.openReadOnly(path);
    } catch (NoSuchFileException e) {
      throw new KurveException(
          ErrorCode.NOT_FOUND, path + " does not exist", "name a block device or a file", e);
    }
  }

  private static InspectView view(StoreInspection inspection) {
    return new InspectView(
        inspection.name(),
        inspection.identification().formatVersion(),
        inspection.identification().identity().cluster().toString(),
        inspection.identification().identity().store().toString(),
        inspection.identification().memory().chunkserverId(),
        inspection.identification().generation(),
        inspection.closedCleanly(),
        inspection.layout().totalBytes(),
        inspection.layout().slotCount(),
        inspection.slots().size(),
        inspection.superblocks().stream().map(StoreInspection.SuperblockSummary::text).toList(),
        inspection.checkpoint().copysets().stream()
            .map(copyset ->
                new CopysetView(
                    copyset.copyset().id().value(),
                    copyset.copyset().generation().value(),
                    copyset.at().term(),
                    copyset.at().index(),
                    copyset.installing(),
                    copyset.slots(),
                    copyset.membership().voters().stream()
                        .map(replica -> replica.chunkserver().value())
                        .toList()))
            .toList(),
        inspection.metadataCopy().map(StoredCopy::header));
  }

  private static String text(StoreInspection inspection) {
    InspectView view = view(inspection);
    Table head =
        new Table("STORE", view.store())
            .row("path", view.path())
            .row("format version", view.formatVersion())
            .row("cluster", view.cluster())
            .row("chunkserver", view.chunkserver() == 0 ? "none yet" : "cs-" + view.chunkserver())
            .row("starts", view.starts())
            .row("closed cleanly", view.closedCleanly() ? "yes" : "no: its log will be replayed")
            .row("size", new ByteSize(view.sizeBytes()))
            .row("slots", view.slotsUsed() + " of " + view.slots() + " used");
    view.metadataCopy()
        .ifPresent(copy ->
            head.row(
                "metadata copy",
                "revision " + copy.revision() + ", " + new ByteSize(copy.bytes()).toHuman()));
    view.superblocks().forEach(superblock -> head.row("superblock", superblock));
    Table copysets = new Table("COPYSET", "TERM", "INDEX", "SLOTS", "STATE");
    view.copysets()
        .forEach(copyset ->
            copysets.row(
                copyset.copyset() + "." + copyset.generation(),
                copyset.term(),
                copyset.index(),
                copyset.slots(),
                copyset.installing() ? "installing" : "whole"));
    return head + "\n" + copysets;
  }

  private static String text(String path, DiskCheck check) {
    StoreCheck.Counts counts = check.store().counts();
    StringBuilder text =
        new StringBuilder(
            "%s: %s, %s checked, %d damaged; %s%n"
                .formatted(
                    path,
                    Count.of(counts.blocksChecked(), "block"),
                    new ByteSize(counts.bytesChecked()),
                    counts.damagedBlocks(),
                    Count.of(check.logRecords(), "log record")));
    if (check.findings().isEmpty()) {
      return text.append("clean\n").toString();
    }
    Table table = new Table("FINDING", "OBJECT", "WHAT", "WHAT TO DO");
    check
        .findings()
        .forEach(
            finding -> table.row(finding.code(), finding.object(), finding.text(), finding.cure()));
    text.append(table);
    if (check.store().findingsLeftOut() > 0) {
      text.append("and ").append(check.store().findingsLeftOut()).append(" more\n");
    }
    return text.toString();
  }
}
