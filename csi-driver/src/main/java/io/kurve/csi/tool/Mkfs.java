package io.kurve.csi.tool;

import io.grpc.Status;
import io.kurve.core.unit.ByteSize;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.Use;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The command that makes a file system: the driver's defaults, except where the user's options say
 * otherwise. By default nothing is discarded or zeroed: what was never written reads as zeros.
 *
 * @param options the parameter mkfsOptions
 */
public record Mkfs(String type, String options) {

  /** The container's own file system may hold no larger file, however sparse. */
  private static final long LARGEST_TRIAL_BYTES = 8L << 40;

  private static final Pattern EXT4_EXTENDED = Pattern.compile("(?:^|\\s)-E\\s*(\\S+)");
  private static final Pattern XFS_UUID = Pattern.compile("\\buuid=");

  /** A sector size of the user's, or blocks that are smaller than the default sector. */
  private static final Pattern XFS_SECTOR =
      Pattern.compile("(^|\\s)-s|\\bsectsize=|(^|\\s)-b\\s*size=(512|1024|2048|[12][kK])\\b");

  private static final Pattern SMALL_BLOCKS =
      Pattern.compile("((^|\\s)-[bs]\\s*(size=)?|\\bsectsize=)(512|1024|2048|[12][kK])\\b");

  /** Whether the options name blocks or sectors of less than 4096 bytes. */
  public boolean asksForSmallBlocks() {
    return SMALL_BLOCKS.matcher(options).find();
  }

  public List<String> command(String uuid, Path device) {
    List<String> command = type.equals(Use.XFS) ? xfs(uuid) : ext4(uuid);
    command.add(device.toString());
    return command;
  }

  /** mkfs.xfs refuses an option that is given twice. */
  private List<String> xfs(String uuid) {
    List<String> command = words("mkfs.xfs -q -f -K");
    if (!XFS_SECTOR.matcher(options).find()) {
      command.addAll(List.of("-s", "size=4096"));
    }
    if (!XFS_UUID.matcher(options).find()) {
      command.addAll(List.of("-m", "uuid=" + uuid));
    }
    command.addAll(words(options));
    return command;
  }

  /** The last value of an option wins, but a second -E would drop all of the first. */
  private List<String> ext4(String uuid) {
    StringBuilder extended = new StringBuilder("nodiscard,lazy_itable_init=1,lazy_journal_init=1");
    Matcher asked = EXT4_EXTENDED.matcher(options);
    asked.results().forEach(one -> extended.append(',').append(one.group(1)));
    return words(
        "mkfs.ext4 -q -F -b 4096 -m 0 -U %s -E %s %s"
            .formatted(uuid, extended, asked.replaceAll("")));
  }

  private static List<String> words(String text) {
    return new ArrayList<>(
        Pattern.compile("\\s+").splitAsStream(text).filter(word -> !word.isEmpty()).toList());
  }

  /**
   * Asks mkfs whether it would make this file system, and writes nothing.
   *
   * @throws CsiException INVALID_ARGUMENT with the error of mkfs
   */
  public void dryRun(Programs programs, Path device, long sizeBytes)
      throws IOException, InterruptedException {
    String flag = type.equals(Use.XFS) ? "-N" : "-n";
    if (words(options).contains(flag) || words(options).contains("-V")) {
      throw refused(sizeBytes, "with " + flag + " or -V, mkfs writes nothing");
    }
    List<String> command = command(UUID.randomUUID().toString(), device);
    command.add(1, flag);
    Programs.Result result = programs.run(command);
    if (result.exit() != 0) {
      throw refused(sizeBytes, result.toString());
    }
  }

  /** The same before the volume exists, on a sparse file. */
  public void dryRun(Programs programs, long sizeBytes) throws IOException, InterruptedException {
    // The defaults work at every size of a claim, and only a node has the files that options name.
    if (options.isEmpty() || options.contains("/")) {
      return;
    }
    Path file = Files.createTempFile("kurve-mkfs", ".img");
    try (RandomAccessFile sparse = new RandomAccessFile(file.toFile(), "rw")) {
      sparse.setLength(Math.min(sizeBytes, LARGEST_TRIAL_BYTES));
      dryRun(programs, file, sizeBytes);
    } finally {
      Files.delete(file);
    }
  }

  private CsiException refused(long sizeBytes, String cause) {
    return new CsiException(
        Status.Code.INVALID_ARGUMENT,
        "%s can't be made on %s%s: %s"
            .formatted(
                type,
                new ByteSize(sizeBytes),
                options.isEmpty() ? "" : " with mkfsOptions '" + options + "'",
                cause),
        options.isEmpty()
            ? "use a larger volume, or another fsType"
            : "correct mkfsOptions in the StorageClass, or use a larger volume");
  }
}
