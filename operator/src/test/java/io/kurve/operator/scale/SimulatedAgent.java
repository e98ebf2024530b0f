package io.kurve.operator.scale;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskAgent;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/** A node's disk agent. Each disk has a WWN, so the operator needs no test for shared disks. */
final class SimulatedAgent implements DiskAgent {
  private static final long DISK_BYTES = 4L << 40;

  private final List<Names> names;
  private final Map<String, StoreId> storesBySerial = new ConcurrentHashMap<>();

  SimulatedAgent(int node, int disks) {
    this.names = IntStream.rangeClosed(1, disks).mapToObj(disk -> names(node, disk)).toList();
  }

  private static Names names(int node, int disk) {
    String serial = "s%dd%d".formatted(node, disk);
    return new Names(
        "/dev/nvme" + disk + "n1", serial, "eui." + serial, List.of("nvme-eui." + serial), false);
  }

  @Override
  public CompletionStage<List<FoundDisk>> disks() {
    return CompletableFuture.completedStage(names.stream().map(this::disk).toList());
  }

  private FoundDisk disk(Names name) {
    Optional<StoreId> store = Optional.ofNullable(storesBySerial.get(name.serial()));
    return new FoundDisk(name, DISK_BYTES, "simulated", false, Optional.empty(), store);
  }

  @Override
  public CompletionStage<Void> format(String identity, StoreId store, boolean overwrite) {
    return storesBySerial.computeIfAbsent(identity, _ -> store).equals(store)
        ? CompletableFuture.completedStage(null)
        : refuse("format " + identity + " again");
  }

  @Override
  public CompletionStage<List<FoundStore>> stores() {
    // The operator asks only before a cluster's first MDS starts.
    return CompletableFuture.completedStage(List.of());
  }

  @Override
  public CompletionStage<Void> wipe(String identity, StoreId store) {
    return refuse("wipe " + identity);
  }

  @Override
  public CompletionStage<String> mark(String identity, boolean overwrite) {
    return refuse("mark " + identity);
  }

  @Override
  public CompletionStage<Void> unmark(String identity) {
    return refuse("unmark " + identity);
  }

  @Override
  public CompletionStage<String> fingerprint(String path) {
    return refuse("read " + path);
  }

  private static <T> CompletionStage<T> refuse(String action) {
    return CompletableFuture.failedStage(
        new KurveException(
            ErrorCode.REFUSED, "a simulated agent does not " + action, "find out who asked"));
  }
}
