package io.kurve.cli.command;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.linux.posix.MountTable;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BackupFolderTest {
  private static void check(String typeAndOptions) {
    BackupFolder.requireFreshListings(
        MountTable.parse(
                List.of("36 35 0:9 / /nas rw - " + typeAndOptions.replace(" ", " server rw,")))
            .mounts()
            .getFirst());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "nfs4 hard",
        "nfs acdirmax=0",
        "nfs4 lookupcache=none",
        "nfs4 acdirmax=0,lookupcache=pos",
        "cifs actimeo=1,nohandlecache",
        "cifs actimeo=0",
        "smb3 actimeo=0,nohandlecache,cache=loose",
        "cifs actimeo=0,nohandlecache,nostrictsync"
      })
  void r12AShareWithCachesIsRefused(String mount) {
    assertThatThrownBy(() -> check(mount))
        .hasMessageContaining("the share at /nas is mounted with caches");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ext4 noatime",
        "nfs4 acdirmax=0,lookupcache=none",
        "cifs actimeo=0,nohandlecache"
      })
  void otherMountsAreAccepted(String mount) {
    assertThatCode(() -> check(mount)).doesNotThrowAnyException();
  }
}
