package io.kurve.operator.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Kind;
import io.kurve.core.metadata.DiskAgent.Names;
import io.kurve.core.metadata.DiskAgent.Obstacle;
import io.kurve.core.metadata.DiskAgent.ObstacleKind;
import io.kurve.operator.api.KurveDisk;
import io.kurve.operator.cluster.FakeEngine;
import io.kurve.operator.disk.DiskInventory.ObservedDevice;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DiskInventoryTest {

  private static final StoreId STORE = new StoreId(new UUID(1, 1));
  private static final FoundDisk EMPTY = FakeEngine.disk("S", Optional.empty(), Optional.empty());
  private static final FoundDisk USED = FakeEngine.disk("S", Optional.empty(), Optional.of(STORE));

  private static KurveDisk object(String node, String identity) {
    KurveDisk disk = new KurveDisk();
    disk.getMetadata().setName(node + "-" + identity);
    disk.setSpec(new KurveDisk.Spec(node, identity, null, null));
    return disk;
  }

  private static KurveDisk active(String node, String identity, String link) {
    KurveDisk disk = object(node, identity);
    disk.setStatus(
        new KurveDisk.Status(
            KurveDisk.State.Active,
            new KurveDisk.Facts("", "", "", null, null),
            new KurveDisk.Claim("c", "id", STORE.toString(), node, link, false, true, null, null),
            List.of()));
    return disk;
  }

  private static FoundDisk withWwn(String serial, String wwn) {
    return FakeEngine.disk(
        new Names("/dev/" + serial, serial, wwn, List.of("l"), false),
        Optional.empty(),
        Optional.empty());
  }

  @Test
  void aDiskKeepsItsObjectWhenASecondNamespaceChangesItsIdentity() {
    FoundDisk first =
        FakeEngine.disk(
            new Names(
                "/dev/n1",
                "S",
                "eui.1",
                List.of("nvme-S_1", "nvme-eui.1"),
                false,
                Kind.LOCAL,
                List.of(),
                true),
            Optional.empty(),
            Optional.of(STORE));
    KurveDisk old = active("a", "S", "nvme-S");
    DiskInventory inventory = new DiskInventory(Map.of("a", List.of(first)), List.of(old));

    assertThat(inventory.of(old)).containsExactly(first);
    assertThat(inventory.hasObject("a", first)).isTrue();
    assertThat(DiskLinks.best(first.names())).isEqualTo("nvme-eui.1");
  }

  @Test
  void aStoreThatIsElsewhereTooIsADuplicateAndANamesakeIsNot() {
    KurveDisk disk = object("a", "S");
    List<KurveDisk> objects = List.of(disk, active("b", "S", "ata-S"));

    assertThat(
            new DiskInventory(Map.of("a", List.of(USED), "b", List.of(USED)), objects)
                .duplicates(disk, USED))
        .containsExactly("b:/dev/S");
    assertThat(new DiskInventory(Map.of("a", List.of(USED)), objects).duplicates(disk, USED))
        .containsExactly("KurveDisk b-S");
    assertThat(
            new DiskInventory(Map.of("a", List.of(EMPTY), "b", List.of(USED)), objects)
                .duplicates(disk, EMPTY))
        .isEmpty();
  }

  @Test
  void aNamesakeOnANodeThatIsDownCountsUnlessItHoldsAStore() {
    Map<String, List<FoundDisk>> found = Map.of("a", List.of(EMPTY));

    assertThat(new DiskInventory(found, List.of(object("b", "S"))).silentNamesake(EMPTY, "id"))
        .isPresent();
    assertThat(
            new DiskInventory(found, List.of(active("b", "S", "ata-S")))
                .silentNamesake(EMPTY, "id"))
        .isEmpty();
  }

  @Test
  void aDiskIsComparedWithAllThatNoWwnTellsFromIt() {
    FoundDisk own = withWwn("S", "naa.1");
    List<FoundDisk> others =
        List.of(
            withWwn("S", "naa.2"),
            withWwn("sameWwn", "naa.1"),
            withWwn("otherWwn", "naa.3"),
            withWwn("noWwn", ""),
            FakeEngine.disk(
                "dead", Optional.of(new Obstacle(ObstacleKind.UNREADABLE, "")), Optional.empty()),
            USED);

    assertThat(
            new DiskInventory(Map.of("a", List.of(own), "b", others), List.of())
                .lookalikes("a", own))
        .map(ObservedDevice::place)
        .containsExactly("b:/dev/S", "b:/dev/sameWwn", "b:/dev/noWwn");
  }
}
