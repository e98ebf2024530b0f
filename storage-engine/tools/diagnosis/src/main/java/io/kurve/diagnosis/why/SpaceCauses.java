package io.kurve.diagnosis.why;

import io.kurve.core.text.ShellWord;
import io.kurve.core.unit.ByteSize;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Compares a claim with the free space that the MDS reports. */
record SpaceCauses(MdsAnswers answers, String pool) {
  static final String REMEDY =
      "ask for less, add disks, or free space (docs/troubleshoot/free-space.md)";

  private static final Pattern QUANTITY =
      Pattern.compile("([0-9]+(?:\\.[0-9]+)?(?:e[0-9]+)?)([mkKMGTPE]?)(i?)");

  /** Empty unless the claim is larger than the free space. */
  Optional<Cause> shortage(Resource claim) {
    String size = claim.text("/spec/resources/requests/storage");
    return answers
        .pool(pool)
        .map(found -> found.number("/available_bytes"))
        .filter(free -> exceeds(size, free))
        .map(free ->
            new Cause(
                "the claim asks for %s, and pool %s has %s free"
                    .formatted(size, pool, new ByteSize(free)),
                REMEDY + purgeHint(size, free)));
  }

  /** A purge cannot be undone, so a volume is named only if that makes the claim fit. */
  private String purgeHint(String size, long free) {
    long deleted =
        answers.deletedVolumes(pool).mapToLong(volume -> volume.number("/size_bytes")).sum();
    if (exceeds(size, free + deleted)) {
      return "";
    }
    return answers
        .deletedVolumes(pool)
        .max(Comparator.comparingLong(volume -> volume.number("/size_bytes")))
        .filter(largest -> !exceeds(size, free + largest.number("/size_bytes")))
        .map(largest ->
            "; `kurve volume list --deleted` shows the recycle bin, and `kurve volume purge %s --id %d` permanently destroys its largest volume (%s)"
                .formatted(
                    ShellWord.of(largest.text("/name")),
                    largest.number("/id"),
                    new ByteSize(largest.number("/size_bytes"))))
        .orElse(
            "; `kurve volume list --deleted` shows the recycle bin, where only several volumes together hold enough space");
  }

  private static boolean exceeds(String quantity, long bytes) {
    Matcher parts = QUANTITY.matcher(quantity);
    if (!parts.matches()) {
      return false;
    }
    String prefix = parts.group(2);
    int power = prefix.equals("m") ? -1 : " KMGTPE".indexOf(prefix.toUpperCase(Locale.ROOT));
    return Double.parseDouble(parts.group(1))
            * Math.pow(parts.group(3).isEmpty() ? 1000 : 1024, power)
        > (double) bytes;
  }
}
