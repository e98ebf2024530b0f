package io.kurve.backup;

import io.kurve.core.metadata.Ancestry;
import java.util.List;
import java.util.regex.Pattern;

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
  private static final Pattern NAME = Pattern.compile("\\d+\\.[-\\w]+\\.[-\\w]+");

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
    return list(pin + ".");
  }

  List<String> onAnyPin() {
    return list("");
  }

  /** Leaves out foreign objects, such as the one by which a bucket's browser marks a folder. */
  private List<String> list(String start) {
    String folder = own.folder(bucket, FOLDER).key("");
    return bucket.list(folder + start).stream()
        .filter(key -> NAME.matcher(key.substring(folder.length())).matches())
        .toList();
  }

  private String key(Ancestry.Ancestor ancestor) {
    return FileSystemPrefix.of(ancestor).folder(bucket, FOLDER).key(ancestor.pin() + suffix());
  }
}
