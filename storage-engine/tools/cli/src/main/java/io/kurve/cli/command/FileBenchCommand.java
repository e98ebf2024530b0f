package io.kurve.cli.command;

import io.kurve.cli.bench.FileBench;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.text.Table;
import io.kurve.core.unit.ByteSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code kurve bench fs}. */
@Command(
    name = "fs",
    description = {
      "Measures file operations from one thread, in a temporary directory below PATH.",
      "PATH can be on any file system, so the same command measures a baseline."
    },
    mixinStandardHelpOptions = true)
final class FileBenchCommand implements Callable<Integer> {
  private static final int MAX_COUNT = 10_000_000;
  private static final int MIB = 1 << 20;

  @ParentCommand @Nullable BenchCommand parent;
  @Mixin OutputOption output = new OutputOption();

  @Parameters(paramLabel = "PATH", description = "a directory of a mounted file system")
  Path path = Path.of("");

  @Option(
      names = "--files",
      paramLabel = "N",
      description =
          "empty files to create, stat and delete; half as many of 4KiB are written"
              + " (default: 10000)")
  int files = 10_000;

  @Option(
      names = "--names",
      paramLabel = "N",
      description = "files in the directory that is listed (default: as many as --files)")
  @Nullable Integer names;

  @Option(
      names = "--size",
      paramLabel = "SIZE",
      converter = SizeConverter.class,
      description = "size of the file that is written and read in sequence (default: 128MiB)")
  ByteSize size = new ByteSize(128 * MIB);

  @Option(
      names = "--cold",
      description =
          "drop the page cache before each step that reads (needs root); Kurve's disk cache stays")
  boolean cold;

  @Override
  public Integer call() throws IOException, InterruptedException {
    FileBench.Plan plan = plan();
    if (!Files.isDirectory(path)) {
      throw new KurveException(
          ErrorCode.NOT_FOUND, "there is no directory " + path, "mount a file system there first");
    }
    var console = Objects.requireNonNull(parent).session.console();
    FileBench.Figures figures;
    try {
      figures = FileBench.run(path, plan, console::progress);
    } catch (IOException failure) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "the benchmark failed in " + path + ": " + failure,
          "check that the directory is writable and has space, or lower --files and --size",
          failure);
    }
    console.result(output.json(), figures, () -> table(figures));
    return 0;
  }

  private FileBench.Plan plan() {
    if (size.bytes() == 0 || !size.isMultipleOf(MIB) || size.bytes() / MIB > MAX_COUNT) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT, "--size is " + size, "give whole MiB, from 1MiB to 9TiB");
    }
    return new FileBench.Plan(
        count("--files", files),
        Math.ceilDiv(files, 2),
        count("--names", names == null ? files : names),
        (int) (size.bytes() / MIB),
        cold);
  }

  private static int count(String option, int value) {
    if (value < 1 || value > MAX_COUNT) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT, option + " is " + value, "give 1 to " + MAX_COUNT);
    }
    return value;
  }

  private static String table(FileBench.Figures figures) {
    return new Table("FILE SYSTEM", "PER SECOND")
        .row("empty files created", Math.round(figures.createsPerS()))
        .row("empty files examined", Math.round(figures.statsPerS()))
        .row("empty files deleted", Math.round(figures.deletesPerS()))
        .row("small files written", Math.round(figures.smallFilesPerS()))
        .row("names listed", Math.round(figures.listedNamesPerS()))
        .row("sequential write", bytes(figures.sequentialWriteBytesPerS()))
        .row("sequential read", bytes(figures.sequentialReadBytesPerS()))
        .toString();
  }

  private static String bytes(double count) {
    return new ByteSize(Math.round(count)).toHuman();
  }
}
