package io.kurve.dist.process;

import io.kurve.admin.ClusterFile;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.ClusterId;
import io.kurve.core.metadata.SavedClaim;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.handshake.ClusterKey;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/**
 * For build/bench/metadata: fills a playground with volumes and the records of their claims, as on
 * Kubernetes. Each line of input then changes a record.
 */
final class ManyClaimsLoad {
  private ManyClaimsLoad() {}

  private static String details(String volume, ClusterId cluster, int number) {
    return """
    {"volume":"%s","handle":"%s:%d","storageClass":"kurve","reclaimPolicy":"Delete","mountOptions":[],\
    "accessModes":["ReadWriteOnce"],"volumeMode":"Filesystem","size":"16Mi","fileSystem":"ext4",\
    "attributes":{"storage.kubernetes.io/csiProvisionerIdentity":"1700000000000-1234-csi.kurve.io"}}\
    """
        .formatted(volume, cluster, number);
  }

  /** The arguments are the playground's kurve.yaml and the number of volumes. */
  public static void main(String[] arguments) {
    ClusterFile cluster = ClusterFile.read(Path.of(arguments[0]));
    Identity identity =
        Identity.of(
            cluster.cluster(),
            ClusterKey.load(cluster.credentials().key().orElseThrow()),
            Role.CLIENT);
    try (MdsClient mds = new MdsClient(cluster.mds(), identity, MdsClientConfig.defaults())) {
      IntStream.range(0, Integer.parseInt(arguments[1]))
          .boxed()
          .gather(
              Gatherers.mapConcurrent(
                  16,
                  number -> {
                    String name = "pvc-" + UUID.randomUUID();
                    Stages.await(
                        mds.volumes().create(name, new NewVolume(name, 16 << 20, 4096, false)));
                    return claim("data-" + number, details(name, cluster.cluster(), number));
                  }))
          .gather(Gatherers.windowFixed(SavedClaim.MAX_CHANGES))
          .forEach(claims -> save(mds, claims));
      IO.println("ready");
      while (IO.readln() != null) {
        save(mds, List.of(claim("changing", UUID.randomUUID().toString())));
      }
    }
  }

  private static SavedClaim claim(String name, String details) {
    return new SavedClaim(
        SavedClaim.Kind.VOLUME, "default", name, new UUID(0, 0).toString(), false, details);
  }

  private static void save(MdsClient mds, List<SavedClaim> claims) {
    Stages.await(mds.provisioning().saveClaims(claims, List.of()).thenApply(_ -> true));
  }
}
