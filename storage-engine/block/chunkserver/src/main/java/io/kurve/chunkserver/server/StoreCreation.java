package io.kurve.chunkserver.server;

import io.kurve.chunkserver.store.FormatRequest;
import io.kurve.chunkserver.store.StoreFormatter;
import io.kurve.chunkserver.store.StoreLayout;
import io.kurve.consensus.wal.SharedWal;
import io.kurve.consensus.wal.WalConfig;
import io.kurve.core.disk.Disk;
import io.kurve.core.disk.Region;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreId;
import java.io.IOException;

/** Makes a disk a whole store: the chunk store's format and an empty log in its region. */
public final class StoreCreation {
  private StoreCreation() {}

  /**
   * @throws io.kurve.core.failure.KurveException as {@link StoreFormatter#format}
   */
  public static void format(Disk disk, FormatRequest request) throws IOException {
    StoreLayout layout = StoreFormatter.format(disk, request);
    formatWal(disk, layout.wal(), request.identity().store());
  }

  static void formatWal(Disk disk, Region region, StoreId store) throws IOException {
    SharedWal.format(disk, WalConfig.withDefaults(region, store, new StoreGeneration(1)));
  }
}
