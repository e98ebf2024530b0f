package io.kurve.operator.scale;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.cluster.TestApiServer;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.kubernetes.Quantities;
import io.kurve.protocol.control.ClusterContact;
import io.kurve.protocol.control.MdsClient;
import io.kurve.protocol.control.MdsClientConfig;
import io.kurve.protocol.handshake.Role;
import io.kurve.testkit.volume.VolumeFixture;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/**
 * The program that fills a simulated cluster with copies of the claim {@code bound-1}. Each copy
 * gets a volume from the MDS, a PersistentVolume and a KurveVolume. The objects go straight into
 * Kubernetes' etcd, because the API server would need six writes for each claim. Neither the
 * controller manager nor the operator may run meanwhile.
 */
public final class BoundClaims {
  private static final String ORIGINAL = "bound-1";
  private static final URI ETCD = URI.create("http://127.0.0.1:2379/v3/kv/txn");

  /** etcd allows 128 operations in a transaction. */
  private static final int CLAIMS_PER_TRANSACTION = 40;

  private static final int VOLUMES_AT_ONCE = 8;

  /** A busy machine must not fail a call. */
  private static final MdsClientConfig PATIENT =
      MdsClientConfig.defaults()
          .withCallTimeout(Duration.ofMinutes(5))
          .withAwayTimeout(Duration.ofMinutes(5));

  private final KubernetesSerialization json;
  private final ClusterContact contact;
  private final MdsClient mds;
  private final PersistentVolumeClaim claim;
  private final PersistentVolume volume;
  private final Map<String, HasMetadata> originalsByKey;

  private BoundClaims(KubernetesClient client, ClusterContact contact, MdsClient mds) {
    this.json = client.getKubernetesSerialization();
    this.contact = contact;
    this.mds = mds;
    this.claim =
        client.persistentVolumeClaims().inNamespace("default").withName(ORIGINAL).require();
    String name = claim.getSpec().getVolumeName();
    this.volume = client.persistentVolumes().withName(name).require();
    this.originalsByKey =
        Map.of(
            "/registry/persistentvolumeclaims/default/" + ORIGINAL, claim,
            "/registry/persistentvolumes/" + name, volume,
            "/registry/kurve.io/kurvevolumes/" + name,
                client.resources(KurveVolume.class).withName(name).require());
    originalsByKey.values().forEach(object -> object.getMetadata().setResourceVersion(null));
  }

  /** Takes the file with the administrator's contact, and the number of claims. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    ClusterContact contact =
        ClusterContact.parse(Files.readString(Path.of(arguments[0])), arguments[0]);
    try (KubernetesClient client = TestApiServer.client().build();
        HttpClient etcd = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        MdsClient mds = new MdsClient(contact.mds(), contact.identity(Role.CLI), PATIENT)) {
      BoundClaims claims = new BoundClaims(client, contact, mds);
      var batches =
          IntStream.rangeClosed(2, Integer.parseInt(arguments[1]))
              .boxed()
              .gather(Gatherers.mapConcurrent(VOLUMES_AT_ONCE, claims::copy))
              .gather(Gatherers.windowFixed(CLAIMS_PER_TRANSACTION))
              .iterator();
      while (batches.hasNext()) {
        claims.store(etcd, batches.next());
      }
    }
  }

  /** Provisions a volume, and returns the JSON of its three objects by their keys in etcd. */
  private Map<String, String> copy(int number) {
    String uid = UUID.randomUUID().toString();
    String name = "pvc-" + uid;
    long bytes = Quantities.bytes(String.valueOf(volume.getSpec().getCapacity().get("storage")));
    Volume created =
        Stages.await(
            mds.provisioning()
                .provision(name, VolumeFixture.request(name, bytes), Optional.empty()));
    Map<String, String> changes = new HashMap<>();
    originalsByKey
        .values()
        .forEach(
            object -> changes.put(object.getMetadata().getUid(), UUID.randomUUID().toString()));
    // The volume's name contains the claim's UID.
    changes.put(claim.getMetadata().getUid(), uid);
    changes.put(Owned.name(claim), "bound-" + number);
    changes.put(
        volume.getSpec().getCsi().getVolumeHandle(),
        new VolumeHandle(contact.cluster(), created.id()).toString());
    Map<String, String> copies = new HashMap<>();
    originalsByKey.forEach(
        (key, object) -> copies.put(replace(key, changes), replace(json.asJson(object), changes)));
    return copies;
  }

  private static String replace(String text, Map<String, String> changes) {
    String result = text;
    for (Map.Entry<String, String> change : changes.entrySet()) {
      result = result.replace(change.getKey(), change.getValue());
    }
    return result;
  }

  private void store(HttpClient etcd, List<Map<String, String>> copies)
      throws IOException, InterruptedException {
    // Jackson writes bytes in Base64, as etcd's gateway expects.
    var puts =
        copies.stream()
            .flatMap(objects -> objects.entrySet().stream())
            .map(object ->
                Map.of(
                    "key",
                    object.getKey().getBytes(UTF_8),
                    "value",
                    object.getValue().getBytes(UTF_8)))
            .map(put -> Map.of("requestPut", put))
            .toList();
    HttpResponse<String> response =
        etcd.send(
            HttpRequest.newBuilder(ETCD)
                .POST(HttpRequest.BodyPublishers.ofString(json.asJson(Map.of("success", puts))))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != HttpURLConnection.HTTP_OK) {
      throw new IOException("etcd has refused the objects: " + response.body());
    }
  }
}
