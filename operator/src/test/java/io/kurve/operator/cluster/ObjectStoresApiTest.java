package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.object.Bucket;
import io.kurve.operator.api.ClusterConditions;
import io.kurve.operator.api.KurveCluster;
import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Manifests;
import io.kurve.operator.reconcile.Secrets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class ObjectStoresApiTest extends WorldFixture {
  private static final String STORE =
      "{'name':'a','endpoint':'http://s3','bucket':'b','credentialsSecret':'keys'}";

  @Test
  void aStoreIsCopiedWithoutARestartAndKeptWhileAFileSystemNeedsIt() {
    ready();
    setStores(STORE);
    world.reconciliation();
    assertThat(world.cluster().getStatus().message()).contains("Secret keys does not exist");
    assertThat(texts(DriverContacts.SECRET)).containsOnlyKeys(world.name);

    world.create(
        "{apiVersion: v1, kind: Secret, metadata: {name: keys, namespace: %s}, stringData: {AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: key}}"
            .formatted(world.name));
    assertThat(world.reconciliation()).as("no pod is to be replaced").isTrue();
    assertThat(copies()).containsEntry("a.url", "http://s3/b").containsValue("key");
    assertThat(texts(DriverContacts.SECRET))
        .containsEntry("." + world.name + ".object-stores", "a http://s3/b\n");

    setStores("");
    world.reconciliation();
    world.reconciliation();
    assertThat(texts(DriverContacts.SECRET)).containsOnlyKeys(world.name);
    assertThat(copies()).as("the driver may not know yet").containsValue("key");

    world.later = Duration.ofHours(1);
    world.engine.serve(7, world.name, Optional.of(Bucket.parse("http://s3/b")));
    world.reconciliation();
    assertThat(world.condition(ClusterConditions.OBJECT_STORES_READY).reason())
        .isEqualTo(Reason.ObjectStoreRemoved);
    world.engine.fileSystems.clear();
    world.engine.mdsRuns = () -> false;
    world.reconciliation();
    assertThat(copies()).containsValue("key");

    world.engine.mdsRuns = () -> true;
    world.reconciliation();
    assertThat(copies()).isEmpty();
  }

  @Test
  void theApiServerRefusesWhatCannotWork() {
    world.apply();
    Map.of(
            STORE + "," + STORE,
            "a name of its own",
            STORE.replace("'a'", "'removed-a'"),
            "reserved",
            STORE.replace("//s3", "//id:key@s3"),
            "endpoint",
            STORE.replace("}", ",'prefix':'x/../y'}"),
            "as a folder",
            STORE.replace("}", ",'caSecret':'ca'}"),
            "https://")
        .forEach(
            (stores, why) -> assertThatThrownBy(() -> setStores(stores)).hasMessageContaining(why));
    assertThatThrownBy(() ->
            world.patch(
                KurveCluster.class, world.name, "{'spec':{'fileSystems':{'cacheSize':'63Mi'}}}"))
        .hasMessageContaining("at least 64Mi");
  }

  private void setStores(String stores) {
    world.patch(KurveCluster.class, world.name, "{'spec':{'objectStores':[" + stores + "]}}");
  }

  private Map<String, String> copies() {
    return texts(Manifests.objectStoresName(world.name));
  }

  private Map<String, String> texts(String secret) {
    return Secrets.texts(world.admin.secrets().inNamespace(world.name).withName(secret).require());
  }
}
