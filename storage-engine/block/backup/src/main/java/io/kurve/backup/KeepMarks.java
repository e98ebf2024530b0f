package io.kurve.backup;

import io.kurve.core.metadata.Ancestry;
import java.util.List;

/**
 * The empty objects by which one file system keeps the objects that it reads in other prefixes:
 * {@code ANCESTOR/keep/PIN.CLUSTER.UUID} (F29, ADR 168).
 *
 * <pre>
 *   importer   write the marks    ──►  check that the point is still listed
 *   owner      retire the point   ──►  list the marks   ──►  release the pin, or purge
 * </pre>
 *
 * At least one of the two sees the other's write.
 */
final class KeepMarks {
  private static final String FOLDER = "keep/";

  private final Repository bucket;
  private final FileSystemPrefix own;

  KeepMarks(Repository bucket, FileSystemPrefix own) {
    this.bucket = bucket;
    this.own = own;
  }

  void write(List<Ancestry.Ancestor> ancestors) {
    ancestors.forEach(ancestor -> bucket.put(key(ancestor), new byte[0]));
  }

  void remove(List<Ancestry.Ancestor> ancestors) {
    ancestors.forEach(ancestor -> bucket.delete(key(ancestor)));
  }

  /** Removes this file system's marks from another prefix, whatever their pins. */
  void removeFrom(FileSystemPrefix other) {
    new KeepMarks(bucket, other)
        .onAnyPin().stream().filter(key -> key.endsWith(suffix())).forEach(bucket::delete);
  }

  private String suffix() {
    return "." + own.cluster().value() + "." + own.uuid();
  }

  /** The keys of the others' marks on a pin of this file system. */
  List<String> on(long pin) {
    return bucket.list(own.folder(bucket, FOLDER).key(pin + "."));
  }

  List<String> onAnyPin() {
    return bucket.list(own.folder(bucket, FOLDER).key(""));
  }

  private String key(Ancestry.Ancestor ancestor) {
    return FileSystemPrefix.of(ancestor).folder(bucket, FOLDER).key(ancestor.pin() + suffix());
  }
}
