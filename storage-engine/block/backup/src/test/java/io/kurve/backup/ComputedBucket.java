package io.kurve.backup;

import io.kurve.core.id.ClusterId;
import io.kurve.core.id.SnapshotId;
import io.kurve.core.metadata.BackupLabelKeys;
import io.kurve.core.metadata.Claim;
import io.kurve.core.object.InspectableStore;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A bucket of daily backups that computes its objects from their keys, and so takes no memory. Each
 * volume has one pack. Written objects are empty. For one thread.
 */
final class ComputedBucket implements InspectableStore {
  static final int GROUP_SIZE = 10;
  static final Instant FIRST_DAY = Instant.parse("2027-01-01T00:00:00Z");

  private static final String CATALOG = "p/" + Repository.FOLDER + "catalog/";
  private static final String DATA = "p/" + Repository.FOLDER + "data/";
  private static final ClusterId CLUSTER = new ClusterId(new UUID(1, 1));

  enum Layout {
    /** Each namespace has ten claims, which form a group. */
    GROUPS,
    /** One namespace has all claims, and each backup has a time of its own. */
    UNGROUPED
  }

  private final Layout layout;
  private final int volumes;
  private final int days;
  private final Map<Integer, Integer> laterDays = new HashMap<>();
  private final TreeSet<String> written = new TreeSet<>();
  private final Set<String> deleted = new TreeSet<>();

  ComputedBucket(Layout layout, int volumes, int days) {
    this.layout = layout;
    this.volumes = volumes;
    this.days = days;
  }

  static String volumeName(int volume) {
    return "v" + Integer.toString(100_000 + volume).substring(1);
  }

  /** As long as the name of a VolumeSnapshot's snapshot. */
  static String snapshotName(int day) {
    return "snapshot-" + "0".repeat(32) + "-d" + day;
  }

  static String namespaceOf(int volume) {
    return "team-" + volume / GROUP_SIZE;
  }

  /** Adds the next day's backup of the volume. */
  void backUp(int volume) {
    laterDays.merge(volume, 1, Integer::sum);
  }

  /** The namespaces' runs are spread over the day, except the added ones. */
  private Instant taken(int volume, int day) {
    Duration spread = day < days ? Duration.ofDays(1) : Duration.ofMinutes(1);
    int first = layout == Layout.GROUPS ? volume - volume % GROUP_SIZE : volume;
    return FIRST_DAY.plus(Duration.ofDays(day)).plus(spread.multipliedBy(first).dividedBy(volumes));
  }

  private BackupId id(int volume, int day) {
    return new BackupId("%012x%020x".formatted(taken(volume, day).toEpochMilli(), volume));
  }

  private Description description(int volume, int day) {
    Map<String, String> labels = new HashMap<>();
    labels.put(BackupLabelKeys.SCHEDULE, "daily");
    labels.put(BackupLabelKeys.NAMESPACE, namespaceOf(layout == Layout.GROUPS ? volume : 0));
    labels.put(BackupLabelKeys.CLAIM, "claim-" + volume);
    if (layout == Layout.GROUPS) {
      labels.put(BackupLabelKeys.GROUP_SIZE, String.valueOf(GROUP_SIZE));
    }
    // As large as a claim's labels and annotations can be.
    labels.put(Claim.MANIFEST_LABEL_PREFIX + "0", "m".repeat(1400));
    // The ids start again halfway, as after a recovery from old metadata.
    SnapshotId snapshot = new SnapshotId(1 + (long) (day % (days / 2 + 1)) * volumes + volume);
    return new Description(
        ObjectKind.VERSION,
        id(volume, day),
        new BackupName(volumeName(volume), snapshotName(day)),
        new Description.Source(CLUSTER, snapshot, taken(volume, day)),
        new Description.Shape(Rig.GIB, 512, false, Optional.empty()),
        FIRST_DAY,
        taken(volume, day),
        labels,
        Optional.empty(),
        Optional.empty(),
        List.of());
  }

  private Stream<String> keysOf(String folder, int volume) {
    String start = folder + volumeName(volume) + "/";
    if (folder.equals(DATA)) {
      return Stream.of(start + "00000/000.0." + id(volume, 0) + "." + "0".repeat(64));
    }
    return IntStream.range(0, days + laterDays.getOrDefault(volume, 0))
        .mapToObj(day -> start + id(volume, day) + "." + snapshotName(day))
        .flatMap(key -> Stream.of(key + ".manifest", key + ".start"));
  }

  /** The volume that a key or prefix in the folder names, or else 0. */
  private static int volumeIn(String folder, String key) {
    return key.startsWith(folder + "v")
        ? Integer.parseInt(key, folder.length() + 1, folder.length() + 6, 10)
        : 0;
  }

  @Override
  public CompletionStage<List<Listed>> inspect(String prefix, String after, int limit) {
    List<String> keys = new ArrayList<>();
    for (String folder : List.of(CATALOG, DATA)) {
      int first = Math.max(volumeIn(folder, prefix), volumeIn(folder, after));
      int end = prefix.equals(folder) ? volumes : prefix.startsWith(folder) ? first + 1 : 0;
      for (int volume = first; volume < end && keys.size() < limit; volume++) {
        keysOf(folder, volume)
            .filter(key -> key.compareTo(after) > 0 && !deleted.contains(key))
            .forEach(keys::add);
      }
    }
    return CompletableFuture.completedStage(
        Stream.concat(keys.stream(), written.tailSet(after, false).stream())
            .filter(key -> key.startsWith(prefix))
            .sorted()
            .limit(limit)
            .map(key -> new Listed(key, 0, false))
            .toList());
  }

  @Override
  public CompletionStage<ByteBuffer> get(String key, long offset, int length) {
    if (!key.endsWith(".manifest")) {
      throw new AssertionError("no command has to read " + key);
    }
    int day = Integer.parseInt(key, key.lastIndexOf("-d") + 2, key.lastIndexOf('.'), 10);
    Description description = description(volumeIn(CATALOG, key), day);
    Manifest manifest =
        Manifest.signed(description, description.started(), 0, RangeTable.EMPTY, Optional.empty());
    return CompletableFuture.completedStage(ByteBuffer.wrap(manifest.encode()));
  }

  @Override
  public CompletionStage<Void> put(String key, ByteBuffer content) {
    written.add(key);
    return CompletableFuture.allOf();
  }

  @Override
  public CompletionStage<Void> delete(String key) {
    if (!written.remove(key)) {
      deleted.add(key);
    }
    return CompletableFuture.allOf();
  }
}
