package io.kurve.mds.filesystem;

import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.Ancestry;
import io.kurve.core.metadata.Ancestry.Ancestor;
import io.kurve.protocol.v1.StoredFileSystem;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The stored form of an {@link Ancestry}.
 *
 * @param parent until the file system is flattened
 * @param ancestors the MDS keeps each of these file systems and pins, if it has them (rule F26)
 * @param replaced by rollbacks, oldest first
 */
public record Descent(
    boolean cloned,
    Optional<Parent> parent,
    List<Ancestor> ancestors,
    boolean flattening,
    List<Replaced> replaced) {

  public static final Descent NONE =
      new Descent(false, Optional.empty(), List.of(), false, List.of());

  public Descent {
    ancestors = List.copyOf(ancestors);
    replaced = List.copyOf(replaced);
  }

  /**
   * @param snapshot 0 for a hidden one
   * @param name for people, as it was when the clone was made
   */
  public record Parent(long fileSystem, long snapshot, String name) {}

  /**
   * @param requestId that created it; a late retry of that request must do nothing
   */
  public record Replaced(long fileSystem, String requestId) {}

  /** Of a file system that a recovery has found only as volumes. */
  static Descent of(Ancestry copy) {
    return new Descent(
        copy.cloned(),
        copy.origin().map(name -> new Parent(0, 0, name)),
        copy.ancestors(),
        false,
        copy.formerIds().stream().map(id -> new Replaced(id, "")).toList());
  }

  Ancestry describe() {
    return new Ancestry(cloned, parent.map(Parent::name), ancestors, flattening, replacedIds());
  }

  List<Long> replacedIds() {
    return replaced.stream().map(Replaced::fileSystem).toList();
  }

  Descent nowFlattening() {
    return new Descent(cloned, parent, ancestors, true, replaced);
  }

  /** The objects are copied; the volumes may still depend on the parent. */
  Descent withoutAncestors() {
    return new Descent(cloned, parent, List.of(), flattening, replaced);
  }

  Descent independent() {
    return new Descent(cloned, Optional.empty(), List.of(), false, replaced);
  }

  StoredFileSystem.Descent write() {
    StoredFileSystem.Descent.Builder out =
        StoredFileSystem.Descent.newBuilder().setCloned(cloned).setFlattening(flattening);
    parent.ifPresent(one ->
        out.setParent(
            StoredFileSystem.Parent.newBuilder()
                .setFileSystem(one.fileSystem())
                .setSnapshot(one.snapshot())
                .setName(one.name())));
    for (Ancestor one : ancestors) {
      out.addAncestors(
          StoredFileSystem.Ancestor.newBuilder()
              .setCluster(one.cluster().toString())
              .setUuid(one.uuid().toString())
              .setPin(one.pin()));
    }
    for (Replaced one : replaced) {
      out.addReplaced(
          StoredFileSystem.Replaced.newBuilder()
              .setFileSystem(one.fileSystem())
              .setRequestId(one.requestId()));
    }
    return out.build();
  }

  static Descent read(StoredFileSystem.Descent in) {
    return new Descent(
        in.getCloned(),
        Optional.of(in.getParent())
            .filter(_ -> in.hasParent())
            .map(one -> new Parent(one.getFileSystem(), one.getSnapshot(), one.getName())),
        in.getAncestorsList().stream()
            .map(one ->
                new Ancestor(
                    ClusterId.parse(one.getCluster()),
                    UUID.fromString(one.getUuid()),
                    one.getPin()))
            .toList(),
        in.getFlattening(),
        in.getReplacedList().stream()
            .map(one -> new Replaced(one.getFileSystem(), one.getRequestId()))
            .toList());
  }
}
