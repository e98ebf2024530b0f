package io.kurve.diagnosis.why;

import io.kurve.core.metadata.ClusterInspection.Reason;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Adds claims and VolumeSnapshots to the MDS's report of writes that wait for space. */
record SnapshotCauses(Inventory inventory) {
  /** The CSI sidecars name a volume pvc-UID, and a snapshot snapshot-UID. */
  private static final Pattern VOLUME = Pattern.compile("(?<= )(pvc-[-\\w]++)(?!@)");

  private static final Pattern SNAPSHOT = Pattern.compile("@snapshot-([-\\w]+)");
  private static final Pattern DELETION =
      Pattern.compile("`kurve (?:fs )?snapshot delete [^@`]+" + SNAPSHOT.pattern() + " [^`]*`");

  Reason explain(Reason reason) {
    if (!reason.code().equals("WRITES_WAIT_FOR_SPACE")) {
      return reason;
    }
    String text = annotate(annotate(reason.text(), VOLUME, this::claim), SNAPSHOT, this::snapshot);
    // Deleting only Kurve's snapshot would leave a VolumeSnapshot that seems usable.
    String remedy =
        DELETION
            .matcher(reason.cure())
            .replaceAll(command ->
                Matcher.quoteReplacement(
                    snapshot(command.group(1))
                        .map(found ->
                            "%s (if its deletionPolicy is Retain, also with %s)"
                                .formatted(
                                    found.kubectl("delete volumesnapshot " + found.name()),
                                    command.group()))
                        .orElse(command.group())));
    return new Reason(reason.code(), reason.object(), text, remedy);
  }

  private static String annotate(
      String text, Pattern names, Function<String, Optional<Resource>> lookup) {
    return names
        .matcher(text)
        .replaceAll(name ->
            Matcher.quoteReplacement(
                name.group()
                    + lookup
                        .apply(name.group(1))
                        .map(found ->
                            " [%s %s/%s]".formatted(found.kind(), found.namespace(), found.name()))
                        .orElse("")));
  }

  private Optional<Resource> claim(String volume) {
    return inventory
        .all("PersistentVolumeClaim")
        .filter(claim -> claim.text("/status/phase").equals("Bound"))
        .filter(claim -> claim.text("/spec/volumeName").equals(volume))
        .findFirst();
  }

  private Optional<Resource> snapshot(String uid) {
    return inventory
        .all("VolumeSnapshot")
        .filter(snapshot -> snapshot.text("/metadata/uid").equals(uid))
        .findFirst();
  }
}
