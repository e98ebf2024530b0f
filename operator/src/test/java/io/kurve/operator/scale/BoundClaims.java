package io.kurve.operator.scale;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.cluster.TestApiServer;
import io.kurve.protocol.control.ClusterContact;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.handshake.Role;
import io.kurve.testkit.volume.VolumeFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/**
 * The program that fills a simulated cluster with claims, as the provisioner, the controller
 * manager and the operator would leave them. None of those may run meanwhile.
 */
public final class BoundClaims {
  private static final int AT_ONCE = 8;
  private static final long VOLUME_BYTES = 10L << 30;

  private final KubernetesClient client;
  private final ClusterContact contact;
  private final MdsClient mds;

  private BoundClaims(KubernetesClient client, ClusterContact contact, MdsClient mds) {
    this.client = client;
    this.contact = contact;
    this.mds = mds;
  }

  /** Takes the file with the administrator's contact, and the number of claims. */
  public static void main(String[] arguments) throws IOException {
    ClusterContact contact =
        ClusterContact.parse(Files.readString(Path.of(arguments[0])), arguments[0]);
    try (KubernetesClient client = TestApiServer.client().build();
        MdsClient mds =
            new MdsClient(contact.mds(), contact.identity(Role.CLI), MdsClientConfig.defaults())) {
      BoundClaims claims = new BoundClaims(client, contact, mds);
      IntStream.rangeClosed(1, Integer.parseInt(arguments[1]))
          .boxed()
          .gather(Gatherers.mapConcurrent(AT_ONCE, claims::create))
          .forEach(System.out::println);
    }
  }

  /** Returns the volume's name. */
  private String create(int number) {
    String name = "pvc-" + UUID.randomUUID();
    Volume volume =
        Stages.await(
            mds.provisioning()
                .provision(name, VolumeFixture.request(name, VOLUME_BYTES), Optional.empty()));
    PersistentVolumeClaim claim =
        (PersistentVolumeClaim) client.resource(claimText(number, name)).create();
    VolumeHandle handle = new VolumeHandle(contact.cluster(), volume.id());
    String uid = claim.getMetadata().getUid();
    PersistentVolume bound =
        (PersistentVolume) client.resource(volumeText(number, name, uid, handle)).create();
    bound.getStatus().setPhase("Bound");
    client.resource(bound).updateStatus();
    claim.getStatus().setPhase("Bound");
    claim.getStatus().setAccessModes(bound.getSpec().getAccessModes());
    claim.getStatus().setCapacity(bound.getSpec().getCapacity());
    client.resource(claim).updateStatus();
    client.resource(mirrorText(name)).create();
    return name;
  }

  private static String claimText(int number, String volume) {
    return """
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      name: bound-%1$d
      namespace: default
      annotations:
        pv.kubernetes.io/bind-completed: "yes"
        pv.kubernetes.io/bound-by-controller: "yes"
        volume.beta.kubernetes.io/storage-provisioner: csi.kurve.io
        volume.kubernetes.io/storage-provisioner: csi.kurve.io
    spec:
      volumeName: %2$s
      storageClassName: kurve-ext4
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 10Gi}}
    """
        .formatted(number, volume);
  }

  private static String volumeText(int number, String name, String claimUid, VolumeHandle handle) {
    return """
    apiVersion: v1
    kind: PersistentVolume
    metadata:
      name: %2$s
      annotations:
        pv.kubernetes.io/provisioned-by: csi.kurve.io
        volume.kubernetes.io/provisioner-deletion-secret-name: ""
        volume.kubernetes.io/provisioner-deletion-secret-namespace: ""
      finalizers: [external-provisioner.volume.kubernetes.io/finalizer]
    spec:
      claimRef: {apiVersion: v1, kind: PersistentVolumeClaim, namespace: default, name: bound-%1$d, uid: "%3$s"}
      storageClassName: kurve-ext4
      persistentVolumeReclaimPolicy: Delete
      accessModes: [ReadWriteOnce]
      capacity: {storage: 10Gi}
      csi:
        driver: csi.kurve.io
        volumeHandle: "%4$s"
        fsType: ext4
        volumeAttributes: {storage.kubernetes.io/csiProvisionerIdentity: 1700000000000-1000-csi.kurve.io}
      nodeAffinity:
        required:
          nodeSelectorTerms: [{matchExpressions: [{key: csi.kurve.io/attaches, operator: In, values: ["true"]}]}]
    """
        .formatted(number, name, claimUid, handle);
  }

  /** The operator writes its status. */
  private static String mirrorText(String name) {
    return """
    apiVersion: kurve.io/v1alpha1
    kind: KurveVolume
    metadata: {name: %s, labels: {%s: kurve}}
    spec: {pool: kurve, size: 10Gi, deletionPolicy: Retain}
    """
        .formatted(name, KurveVolume.MIRROR);
  }
}
