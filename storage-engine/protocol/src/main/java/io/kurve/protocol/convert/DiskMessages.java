package io.kurve.protocol.convert;

import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Names;
import io.kurve.core.metadata.DiskAgent.Obstacle;
import io.kurve.core.metadata.DiskAgent.ObstacleKind;
import io.kurve.protocol.v1.DiskOrder;
import io.kurve.protocol.v1.FoundDiskRecord;
import java.util.Optional;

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

  public static StoreId store(DiskOrder order) {
    return Ids.checked(() -> new StoreId(Ids.uuid(order.getStore())));
  }

  public static FoundDiskRecord disk(FoundDisk disk) {
    FoundDiskRecord.Builder record =
        FoundDiskRecord.newBuilder()
            .setPath(disk.names().path())
            .setSerial(disk.names().serial())
            .setWwn(disk.names().wwn())
            .addAllLinks(disk.names().links())
            .setLoop(disk.names().loop())
            .setSizeBytes(disk.sizeBytes())
            .setModel(disk.model())
            .setRotational(disk.rotational());
    disk.obstacle()
        .ifPresent(found -> record.setObstacle(found.kind().name()).setObstacleText(found.text()));
    disk.store().ifPresent(store -> record.setStore(Ids.uuid(store.value())));
    return record.build();
  }

  public static FoundDisk disk(FoundDiskRecord record) {
    return Ids.checked(() ->
        new FoundDisk(
            new Names(
                record.getPath(),
                record.getSerial(),
                record.getWwn(),
                record.getLinksList(),
                record.getLoop()),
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
                : Optional.empty()));
  }
}
