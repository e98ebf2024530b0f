package io.kurve.playground;

import io.kurve.chunkserver.store.StoreInspection;
import io.kurve.chunkserver.store.StoreInspector;
import io.kurve.chunkserver.store.StoredCopy;
import io.kurve.core.disk.Disk;
import io.kurve.core.disk.FileDisk;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskCopies.ExpectedDisk;
import io.kurve.core.metadata.DiskCopies.RecoveryNeeds;
import io.kurve.core.metadata.DiskLabels;
import io.kurve.core.metadata.Pool;
import io.kurve.core.metastore.Bytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The disk files in a folder, and what their newest copy of the metadata says about the playground.
 *
 * @param diskBytes of the largest file
 * @param lost the disks that the copy lists and the folder lacks
 * @param count the highest number of a chunkserver
 */
public record SurvivingDisks(
    ClusterId cluster, long diskBytes, int count, RecoveryNeeds needs, List<ExpectedDisk> lost) {
  private static final String PREFIX = "chunkserver-";
  private static final Pattern NAME = Pattern.compile(PREFIX + "[1-9][0-9]?");

  /** Only the MDS's module can decode a copy. */
  @FunctionalInterface
  public interface CopyReader {
    /**
     * @throws KurveException if the present stores are too few
     */
    RecoveryNeeds needs(List<Bytes> copy, Set<StoreId> present);
  }

  /** The names of the chunkservers that have a disk in the folder. */
  static List<String> names(Layout layout) throws IOException {
    if (!Files.isDirectory(layout.directory())) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(layout.directory())) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(NAME.asMatchPredicate())
          .filter(name -> Files.exists(layout.disk(name), LinkOption.NOFOLLOW_LINKS))
          .sorted()
          .toList();
    }
  }

  /** Changes nothing. */
  static SurvivingDisks read(Layout layout, CopyReader reader, Consumer<String> progress)
      throws IOException {
    Map<String, StoreInspection> stores = new TreeMap<>();
    for (String name : names(layout)) {
      if (!Disks.isMissing(layout.disk(name))) {
        stores.put(name, inspect(layout.disk(name)));
      }
    }
    ClusterId cluster = onlyCluster(layout, stores);
    Map<StoreId, String> present = new TreeMap<>();
    stores.forEach((name, store) -> {
      String twin = present.put(store.identification().identity().store(), name);
      if (twin != null) {
        throw new KurveException(
            ErrorCode.REFUSED,
            layout.disk(twin) + " and " + layout.disk(name) + " are copies of one disk",
            "move the older one out of the folder");
      }
    });
    RecoveryNeeds needs = reader.needs(newestCopy(layout, stores, progress), present.keySet());
    List<ExpectedDisk> listed = needs.expected();
    listed.forEach(disk ->
        requireInPlace(layout, disk, present.getOrDefault(disk.replica().store(), disk.name())));
    return new SurvivingDisks(
        cluster,
        stores.values().stream()
            .mapToLong(store -> store.layout().totalBytes())
            .max()
            .orElseThrow(),
        Stream.concat(stores.keySet().stream(), listed.stream().map(ExpectedDisk::name))
            .mapToInt(SurvivingDisks::number)
            .max()
            .orElseThrow(),
        needs,
        listed.stream().filter(disk -> !present.containsKey(disk.replica().store())).toList());
  }

  private static StoreInspection inspect(Path file) throws IOException {
    try (Disk disk = FileDisk.openReadOnly(file)) {
      return StoreInspector.inspect(disk);
    } catch (KurveException failure) {
      throw failure.code() == ErrorCode.BAD_STORE
          ? new KurveException(
              failure.code(),
              failure.text(),
              "to recover without this disk, move the file out of the folder",
              failure)
          : failure;
    }
  }

  private static ClusterId onlyCluster(Layout layout, Map<String, StoreInspection> stores) {
    Map<ClusterId, List<String>> clusters = new LinkedHashMap<>();
    stores.forEach((name, store) ->
        clusters
            .computeIfAbsent(store.identification().identity().cluster(), _ -> new ArrayList<>())
            .add(name));
    if (clusters.isEmpty()) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          layout.directory() + " has no file chunkserver-N/disk",
          "name the folder with the disks with --dir");
    }
    if (clusters.size() > 1) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "the disks in " + layout.directory() + " belong to several clusters: " + clusters,
          "keep only one cluster's disks in the folder");
    }
    return clusters.keySet().iterator().next();
  }

  private static List<Bytes> newestCopy(
      Layout layout, Map<String, StoreInspection> stores, Consumer<String> progress) {
    List<Bytes> newest = List.of();
    long revision = 0;
    for (Map.Entry<String, StoreInspection> store : stores.entrySet()) {
      Optional<StoredCopy> copy = store.getValue().metadataCopy();
      if (copy.isPresent() && copy.get().header().revision() > revision) {
        try (Disk disk = FileDisk.openReadOnly(layout.disk(store.getKey()))) {
          newest = StoreInspector.readMetadataCopy(disk, store.getValue().layout(), copy.get());
          revision = copy.get().header().revision();
        } catch (IOException damaged) {
          progress.accept(
              "skipping the metadata on " + store.getKey() + ": " + damaged.getMessage());
        }
      }
    }
    if (newest.isEmpty()) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "no disk in " + layout.directory() + " holds an intact copy of the metadata",
          "below cluster format 4, disks keep no copy: restore the playground's other files");
    }
    return newest;
  }

  /** A chunkserver's number decides its pool and its zone. */
  private static void requireInPlace(Layout layout, ExpectedDisk disk, String foundIn) {
    if (!NAME.matcher(disk.name()).matches()) {
      throw new KurveException(
          ErrorCode.REFUSED,
          "the cluster has the disk " + disk.name() + ", so it is not a playground",
          "recover the cluster with `kurve mds --from-disks`");
    }
    if (!foundIn.equals(disk.name())) {
      throw new KurveException(
          ErrorCode.REFUSED,
          layout.disk(foundIn) + " is the disk of " + disk.name(),
          "move the file to " + layout.disk(disk.name()));
    }
  }

  private static int number(String name) {
    return Integer.parseInt(name.substring(PREFIX.length()));
  }

  Topology topology() {
    List<DiskLabels> labels =
        needs.expected().stream()
            .sorted(Comparator.comparingInt(disk -> number(disk.name())))
            .map(ExpectedDisk::labels)
            .toList();
    return new Topology(
        (int) labels.stream().flatMap(disk -> disk.zone().stream()).distinct().count(),
        labels.stream()
            .map(DiskLabels::pool)
            .filter(pool -> !pool.equals(Pool.DEFAULT))
            .distinct()
            .toList());
  }

  int disksOfDefaultPool() {
    return Math.max(Topology.REPLICAS, count - Topology.REPLICAS * topology().pools().size());
  }
}
