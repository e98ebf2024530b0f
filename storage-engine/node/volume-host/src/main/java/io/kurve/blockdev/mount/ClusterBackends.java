package io.kurve.blockdev.mount;

import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.object.Bucket;
import io.kurve.fsclient.CacheMode;
import io.kurve.fsclient.MountSettings;
import io.kurve.fsprotocol.BucketSlices;
import io.kurve.fsprotocol.CloneSlices;
import io.kurve.fsprotocol.net.MetaserverClient;
import io.kurve.fsprotocol.net.MetaserverConnection;
import io.kurve.objectstore.S3ObjectStore;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/** File systems as the MDS records them, served by metaservers and S3. */
public record ClusterBackends(ClusterId cluster, FileSystems mds, MetaserverClient metaservers)
    implements Backends {
  private static final String ID = "id";

  private static final String PREFIX = "prefix";
  private static final String HAS_ANCESTORS = "ancestors";

  @Override
  public CompletionStage<Found> find(String fileSystem) {
    return mds.fileSystemByName(fileSystem).thenApply(this::found);
  }

  private Found found(SharedFileSystem fileSystem) {
    Map<String, String> address = new HashMap<>();
    address.put(ID, Long.toString(fileSystem.id()));
    address.put(
        MountSettings.ACLS, Boolean.toString(fileSystem.format() > SharedFileSystem.FIRST_FORMAT));
    fileSystem
        .bucket()
        .ifPresent(bucket -> {
          address.put(MountSettings.BUCKET, bucket.url());
          address.put(PREFIX, BucketSlices.prefix(bucket, cluster, fileSystem.uuid()));
          if (!fileSystem.ancestry().ancestors().isEmpty()) {
            address.put(HAS_ANCESTORS, "true");
          }
        });
    fileSystem.wrappedKey().ifPresent(key -> address.put(MountSettings.WRAPPED_KEY, key.toText()));
    CacheMode mode =
        switch (fileSystem.cacheMode()) {
          case THROUGH -> CacheMode.THROUGH;
          case BACK -> CacheMode.BACK;
        };
    return new Found(fileSystem.id(), mode, address);
  }

  @Override
  public Backend connect(Map<String, String> address) {
    MetaserverConnection metaserver =
        metaservers.connect(Long.parseLong(Objects.requireNonNull(address.get(ID))));
    String bucket = address.get(MountSettings.BUCKET);
    if (bucket == null) {
      return new Backend(metaserver, metaserver, metaserver::close);
    }
    S3ObjectStore objects = new S3ObjectStore(Bucket.parse(bucket));
    String prefix = Objects.requireNonNull(address.get(PREFIX));
    return new Backend(
        metaserver,
        address.containsKey(HAS_ANCESTORS)
            ? CloneSlices.servedBy(objects, prefix, metaserver)
            : new BucketSlices(objects, prefix),
        () -> {
          metaserver.close();
          objects.close();
        });
  }
}
