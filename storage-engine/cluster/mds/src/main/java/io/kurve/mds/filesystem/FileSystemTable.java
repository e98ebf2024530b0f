package io.kurve.mds.filesystem;

import io.kurve.mds.state.Table;
import io.kurve.mds.volume.Binned;
import io.kurve.mds.volume.RecycleBin;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The shared file systems. */
public final class FileSystemTable implements Table {
  private final Map<Long, FileSystemRecord> fileSystems = new TreeMap<>();

  @Override
  public List<Handler<?>> handlers() {
    return List.of(
        new Handler<>(
            FileSystemRecord.KIND,
            (record, _) -> fileSystems.put(record.id(), record),
            record -> fileSystems.remove(record.id())));
  }

  @Override
  public void clear() {
    fileSystems.clear();
  }

  /** By id. */
  public List<FileSystemRecord> all() {
    return List.copyOf(fileSystems.values());
  }

  /** Those in the recycle bin. */
  public Stream<RecycleBin.Item> binned() {
    return fileSystems.values().stream()
        .flatMap(record ->
            record.phase() instanceof Phase.Deleted(Binned stay)
                ? Stream.of(new RecycleBin.Item(stay, record.purging(false)))
                : Stream.empty());
  }

  Optional<FileSystemRecord> byId(long id) {
    return Optional.ofNullable(fileSystems.get(id));
  }

  Optional<FileSystemRecord> byName(String name) {
    return fileSystems.values().stream()
        .filter(record -> record.phase().hasName() && record.name().equals(name))
        .findFirst();
  }

  Optional<FileSystemRecord> byRequest(String requestId) {
    return fileSystems.values().stream()
        .filter(record -> record.origin().requestId().equals(requestId))
        .findFirst();
  }
}
