package io.kurve.core.metadata;

import io.kurve.core.checksum.Digest128;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The names that volumes have until their restore is complete.
 *
 * <pre>
 *   restoring-NEW-HASH                   a volume that is being filled
 *   standby-NEW-HASH                     a standby
 *   restoring-NEW-HASH-metadata, -data   a filled volume that waits for its file system
 * </pre>
 *
 * While a file system's volume is being filled, the third form is the NEW of the first.
 */
public final class RestoreVolumeNames {
  /** Begins the id of the request by which a restore creates its volume. */
  public static final String REQUEST_PREFIX = "restore-";

  private static final String PREFIX = "restoring-";
  private static final int NAME_CHARACTERS = 40;
  private static final int HASH_DIGITS = 12;
  private static final int STAGED_NAME_CHARACTERS = 30;
  private static final int STAGED_HASH_DIGITS = 10;

  private static final Pattern PARTIAL =
      Pattern.compile(PREFIX + "(?<wanted>.+)-[0-9a-f]{" + HASH_DIGITS + "}");
  private static final Pattern STAGED =
      Pattern.compile(PREFIX + ".+-[0-9a-f]{" + STAGED_HASH_DIGITS + "}-(metadata|data)");

  private RestoreVolumeNames() {}

  public static String partial(String wanted) {
    return PREFIX + shortened(wanted, NAME_CHARACTERS) + "-" + hash(wanted, HASH_DIGITS);
  }

  public static String standby(String wanted) {
    return StandbyPoint.VOLUME_PREFIX + partial(wanted).substring(PREFIX.length());
  }

  /**
   * The name of a file system's volume, without the final "metadata" or "data".
   *
   * @param attempt is equal for commands that may continue each other
   */
  public static String stagedPrefix(String fileSystem, String attempt) {
    return stagedStart(fileSystem) + hash(attempt, STAGED_HASH_DIGITS) + "-";
  }

  /** Checks the hash where it can, because a user's name may end in twelve digits too. */
  public static boolean isPartial(String volume) {
    Matcher form = PARTIAL.matcher(volume);
    return form.matches()
        && (form.group("wanted").length() == NAME_CHARACTERS
            || partial(form.group("wanted")).equals(volume));
  }

  public static boolean isStandby(String volume) {
    return volume.startsWith(StandbyPoint.VOLUME_PREFIX)
        && isPartial(PREFIX + volume.substring(StandbyPoint.VOLUME_PREFIX.length()));
  }

  /** Does not include standbys. */
  public static boolean isUnfinished(String volume) {
    return isPartial(volume) || STAGED.matcher(volume).matches();
  }

  /** Also true for the volumes of other file systems, unless the name {@link #isUnambiguous}. */
  public static boolean isStagedFor(String fileSystem, String volume) {
    String start = stagedStart(fileSystem) + "#".repeat(STAGED_HASH_DIGITS);
    return Stream.of(start + "-metadata", start + "-data")
        .flatMap(staged ->
            Stream.of(
                staged,
                PREFIX + shortened(staged, NAME_CHARACTERS) + "-" + "#".repeat(HASH_DIGITS)))
        .anyMatch(form -> volume.matches(form.replace(".", "\\.").replace("#", "[0-9a-f]")));
  }

  /** A file system's volumes show only the beginning of a longer name. */
  public static boolean isUnambiguous(String fileSystem) {
    return fileSystem.length() < STAGED_NAME_CHARACTERS;
  }

  private static String stagedStart(String fileSystem) {
    return PREFIX + shortened(fileSystem, STAGED_NAME_CHARACTERS) + "-";
  }

  private static String shortened(String text, int length) {
    return text.substring(0, Math.min(text.length(), length));
  }

  private static String hash(String text, int digits) {
    return Digest128.of(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)))
        .toString()
        .substring(0, digits);
  }
}
