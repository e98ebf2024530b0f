package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Kind;
import io.kurve.core.metadata.DiskAgent.Names;
import io.kurve.protocol.convert.DiskMessages;
import io.kurve.protocol.v1.FoundDiskList;
import io.kurve.protocol.v1.FoundDiskRecord;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Agents and operators of different releases meet during an upgrade. */
class DiskListsTest {

  private static FoundDisk disk(String path, Kind kind, Optional<StoreId> store) {
    return new FoundDisk(
        new Names(path, "S", "", List.of("link"), false, kind, List.of("pci-1"), true),
        1,
        "",
        false,
        Optional.empty(),
        store,
        5);
  }

  @Test
  void anOlderOperatorSeesOnlyLocalDisksAndItsOwnStores() {
    List<FoundDisk> disks =
        List.of(
            disk("local", Kind.LOCAL, Optional.empty()),
            disk("used", Kind.REMOTE, Optional.of(Samples.REPLICA.store())),
            disk("remote", Kind.REMOTE, Optional.empty()),
            disk("partition", Kind.DERIVED, Optional.empty()));
    FoundDiskList list = DiskMessages.disks(disks);

    assertThat(list.getDisksList()).map(FoundDiskRecord::getPath).containsExactly("local", "used");
    assertThat(DiskMessages.disks(list)).isEqualTo(disks);
  }

  @Test
  void theDiskOfAnOlderAgentIsNotTakenForLocal() {
    FoundDiskList list =
        FoundDiskList.newBuilder().addDisks(DiskMessages.disk(Samples.FOUND_DISK)).build();

    assertThat(DiskMessages.disks(list))
        .map(disk -> disk.names().kind())
        .containsExactly(Kind.UNKNOWN);
  }
}
