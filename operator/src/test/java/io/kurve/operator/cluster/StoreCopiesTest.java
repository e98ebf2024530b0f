package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.operator.api.ObjectStoreSpec;
import io.kurve.operator.api.ObjectStoreSpec.Use;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class StoreCopiesTest {
  private static final Map<String, String> KEYS =
      Map.of("AWS_ACCESS_KEY_ID", "id", "AWS_SECRET_ACCESS_KEY", "key");

  private final Map<String, Map<String, String>> secrets = new HashMap<>(Map.of("keys", KEYS));

  @Test
  void aStoreBecomesFilesWithoutTheSecretsOtherKeys() {
    secrets.put(
        "all",
        Map.of(
            "AWS_ACCESS_KEY_ID",
            "id\n",
            "AWS_SECRET_ACCESS_KEY",
            "key",
            "AWS_SESSION_TOKEN",
            "token",
            "ca.crt",
            "BEGIN CERTIFICATE",
            "tls.key",
            "private"));
    ObjectStoreSpec store =
        new ObjectStoreSpec(
            "a",
            "https://s3:9000/",
            "b",
            "/x/y/",
            "eu",
            ObjectStoreSpec.Style.Host,
            "all",
            "all",
            "aws:kms",
            "alias/k",
            null,
            null,
            null);

    List<StoreCopy> offered = copies(List.of(), store).offered();

    assertThat(StoreCopy.toFiles(offered))
        .isEqualTo(
            Map.of(
                "a.url",
                "https://s3:9000/b/x/y?region=eu&style=host",
                "a.AWS_ACCESS_KEY_ID",
                "id",
                "a.AWS_SECRET_ACCESS_KEY",
                "key",
                "a.AWS_SESSION_TOKEN",
                "token",
                "a.KURVE_S3_SSE",
                "aws:kms",
                "a.KURVE_S3_SSE_KMS_KEY_ID",
                "alias/k",
                "a.ca.crt",
                "BEGIN CERTIFICATE"));
    assertThat(StoreCopy.fromFiles(StoreCopy.toFiles(offered))).isEqualTo(offered);
  }

  @Test
  void theLastGoodKeysStayWithTheirAddress() {
    List<StoreCopy> before = copies(List.of(), store("a", "http://one")).offered();
    secrets.put("keys", Map.of("AWS_ACCESS_KEY_ID", "new"));

    StoreCopies renamed = copies(before, store("b", "http://one:80"));
    assertThat(renamed.offered()).map(StoreCopy::secrets).containsExactly(KEYS);
    assertThat(renamed.removed()).isEmpty();
    assertThat(renamed.finding(List.of()).message())
        .contains("Secret keys has no AWS_SECRET_ACCESS_KEY");

    StoreCopies moved = copies(before, store("a", "http://two"));
    assertThat(moved.offered()).isEmpty();
    assertThat(moved.removed()).map(StoreCopy::secrets).containsExactly(KEYS);
  }

  @Test
  void aRemovedStoreIsNeededForTheSnapshotsOfAPurgedFileSystem() {
    StoreCopies copies = copies(copies(List.of(), store("a", "http://one")).offered());
    StoreCopy removed = copies.removed().getFirst();
    List<SharedFileSystem> retained =
        List.of(
            FileSystemFixture.of(
                3, SharedFileSystem.State.RETAINED, Optional.of(removed.bucket()), List.of()));

    assertThat(copies.dependents(removed, retained)).isEqualTo(retained);
    assertThat(copies.finding(retained).message()).contains("its snapshots and its clones");
  }

  @Test
  void aBadStoreDoesNotAffectTheOthers() {
    StoreCopies copies =
        copies(
            List.of(),
            store("a", "http://one:99999"),
            store("b", "http://one"),
            store("c", "http://one"));

    assertThat(copies.offered()).map(StoreCopy::name).containsExactly("b");
    assertThat(copies.finding(List.of()).message())
        .contains("store a: the S3 URL has a port", "store c: it has the endpoint");
  }

  @Test
  void ruleS7NodesGetNoKeysOfAStoreForBackups() {
    List<ObjectStoreSpec> spec =
        List.of(
            store("backups", "http://one", Use.Backups),
            store("files", "http://two", Use.FileSystems),
            store("both", "http://three", Use.Both),
            store("unset", "http://four"));

    StoreCopies nodes = StoreCopies.forNodes(spec, _ -> Optional.of(KEYS), List.of());

    assertThat(nodes.offered()).map(StoreCopy::name).containsExactly("files", "both", "unset");
    assertThat(nodes.removed()).isEmpty();
  }

  @Test
  void aStoreThatBecomesOneForBackupsStaysForItsFileSystems() {
    List<StoreCopy> before = copies(List.of(), store("a", "http://one")).offered();
    List<SharedFileSystem> inStore =
        List.of(
            FileSystemFixture.of(
                3,
                SharedFileSystem.State.READY,
                Optional.of(before.getFirst().bucket()),
                List.of()));

    StoreCopies nodes =
        StoreCopies.forNodes(
            List.of(store("a", "http://one", Use.Backups)), _ -> Optional.of(KEYS), before);

    assertThat(nodes.dependents(nodes.removed().getFirst(), inStore)).isEqualTo(inStore);
    assertThat(nodes.finding(inStore).message()).contains("only for Backups");
  }

  private StoreCopies copies(List<StoreCopy> before, ObjectStoreSpec... spec) {
    return new StoreCopies(List.of(spec), name -> Optional.ofNullable(secrets.get(name)), before);
  }

  private static ObjectStoreSpec store(String name, String endpoint) {
    return store(name, endpoint, null);
  }

  private static ObjectStoreSpec store(String name, String endpoint, @Nullable Use use) {
    return new ObjectStoreSpec(
        name,
        endpoint,
        "b",
        null,
        null,
        ObjectStoreSpec.Style.Path,
        "keys",
        null,
        null,
        null,
        use,
        null,
        null);
  }
}
