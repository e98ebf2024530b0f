package io.kurve.protocol.convert;

import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.FoundStore;
import io.kurve.core.metadata.DiskAgent.Kind;
import io.kurve.core.metadata.DiskAgent.Names;
import io.kurve.core.metadata.DiskAgent.Obstacle;
import io.kurve.core.metadata.DiskAgent.ObstacleKind;
import io.kurve.protocol.v1.DiskFingerprint;
import io.kurve.protocol.v1.DiskName;
import io.kurve.protocol.v1.DiskOrder;
import io.kurve.protocol.v1.FoundDiskList;
import io.kurve.protocol.v1.FoundDiskRecord;
import io.kurve.protocol.v1.FoundStoreList;
import io.kurve.protocol.v1.MarkOrder;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** What a disk agent finds, and its orders. */
public final class DiskMessages {

  private DiskMessages() {}

  public static DiskOrder order(String identity, StoreId store, boolean overwrite) {
    return DiskOrder.newBuilder()
        .setIdentity(identity)
        .setStore(Ids.uuid(store.value()))
        .setOverwrite(overwrite)
        .build();
  }

  public static MarkOrder markOrder(String identity, boolean overwrite) {
    return MarkOrder.newBuilder().setIdentity(identity).setOverwrite(overwrite).build();
  }

  public static DiskName name(String name) {
    return DiskName.newBuilder().setName(name).build();
  }

  public static DiskFingerprint fingerprint(String digest) {
    return DiskFingerprint.newBuilder().setDigest(digest).build();
  }

  public static StoreId store(DiskOrder order) {
    return Ids.checked(() -> new StoreId(Ids.uuid(order.getStore())));
  }

  public static FoundDiskList disks(List<FoundDisk> disks) {
    FoundDiskList.Builder list = FoundDiskList.newBuilder().setTellsKinds(true);
    for (FoundDisk disk : disks) {
      if (isSafeWithoutKinds(disk)) {
        list.addDisks(disk(disk));
      } else {
        list.addOtherDisks(disk(disk));
      }
    }
    return list.build();
  }

  /**
   * An older operator needs a by-id link. It must not format what is not local, nor miss a disk
   * that it already uses.
   */
  private static boolean isSafeWithoutKinds(FoundDisk disk) {
    return !disk.names().links().isEmpty()
        && (disk.names().kind() == Kind.LOCAL || disk.store().isPresent());
  }

  public static List<FoundDisk> disks(FoundDiskList list) {
    return Stream.concat(list.getDisksList().stream(), list.getOtherDisksList().stream())
        .map(record ->
            disk(record, list.getTellsKinds() || record.getLoop() ? kind(record) : Kind.UNKNOWN))
        .toList();
  }

  private static Kind kind(FoundDiskRecord record) {
    return record.getKind().isEmpty()
        ? Kind.LOCAL
        : Stream.of(Kind.values())
            .filter(kind -> kind.name().equals(record.getKind()))
            .findFirst()
            .orElse(Kind.UNKNOWN);
  }

  public static FoundDiskRecord disk(FoundDisk disk) {
    FoundDiskRecord.Builder record =
        FoundDiskRecord.newBuilder()
            .setPath(disk.names().path())
            .setSerial(disk.names().serial())
            .setWwn(disk.names().wwn())
            .addAllLinks(disk.names().links())
            .setLoop(disk.names().loop())
            .setKind(disk.names().kind() == Kind.LOCAL ? "" : disk.names().kind().name())
            .addAllPathLinks(disk.names().pathLinks())
            .setSharesSerial(disk.names().sharesSerial())
            .setUnusedBytes(disk.unusedBytes())
            .setSizeBytes(disk.sizeBytes())
            .setModel(disk.model())
            .setRotational(disk.rotational());
    disk.obstacle()
        .ifPresent(found -> record.setObstacle(found.kind().name()).setObstacleText(found.text()));
    disk.store().ifPresent(store -> record.setStore(Ids.uuid(store.value())));
    return record.build();
  }

  private static FoundDisk disk(FoundDiskRecord record, Kind kind) {
    return Ids.checked(() ->
        new FoundDisk(
            new Names(
                record.getPath(),
                record.getSerial(),
                record.getWwn(),
                record.getLinksList(),
                record.getLoop(),
                kind,
                record.getPathLinksList(),
                record.getSharesSerial()),
            record.getSizeBytes(),
            record.getModel(),
            record.getRotational(),
            record.getObstacle().isEmpty()
                ? Optional.empty()
                : Optional.of(
                    new Obstacle(
                        ObstacleKind.valueOf(record.getObstacle()), record.getObstacleText())),
            record.hasStore()
                ? Optional.of(new StoreId(Ids.uuid(record.getStore())))
                : Optional.empty(),
            record.getUnusedBytes()));
  }

  public static FoundStoreList stores(List<FoundStore> stores) {
    FoundStoreList.Builder list = FoundStoreList.newBuilder();
    for (FoundStore store : stores) {
      list.addStores(
          FoundStoreList.Entry.newBuilder()
              .setDisk(disk(store.disk()))
              .setCluster(Ids.uuid(store.cluster().value()))
              .setFormat(store.format())
              .setSequence(store.sequence()));
    }
    return list.build();
  }

  public static List<FoundStore> stores(FoundStoreList list) {
    return list.getStoresList().stream()
        .map(in ->
            new FoundStore(
                disk(in.getDisk(), kind(in.getDisk())),
                new ClusterId(Ids.uuid(in.getCluster())),
                in.getFormat(),
                in.getSequence()))
        .toList();
  }
}
