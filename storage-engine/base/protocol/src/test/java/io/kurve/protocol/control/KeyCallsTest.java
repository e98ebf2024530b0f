package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.metadata.ChunkserverCommands.Grant;
import io.kurve.core.metadata.CopysetContents;
import io.kurve.core.metadata.Lineage;
import io.kurve.core.metadata.MasterKeyUse;
import io.kurve.core.metadata.MetadataService.AccessMode;
import io.kurve.core.metadata.OpenRequest;
import io.kurve.core.metadata.TakeOver;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.TlsMode;
import io.kurve.core.security.WrappedKey;
import io.kurve.protocol.convert.ChunkserverMessages;
import io.kurve.protocol.convert.KeyMessages;
import io.kurve.protocol.convert.VolumeMessages;
import io.kurve.protocol.handshake.Identity;
import io.kurve.protocol.handshake.Role;
import io.kurve.protocol.tls.TestAuthority;
import io.kurve.testkit.volume.VolumeFixture;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Keys on the wire. */
final class KeyCallsTest extends ControlFixture {
  private static final MasterKeyName MASTER = new MasterKeyName("default");

  @Test
  void aDataKeyTravelsOnlyOverTls() throws Exception {
    TestAuthority authority = new TestAuthority(Samples.CLUSTER, folder);
    Identity self =
        Identity.of(
            Samples.CLUSTER,
            authority.holder(CertificateRole.MDS, TlsMode.OPTIONAL).with(key),
            Role.MDS);
    Identity withTls =
        Identity.of(
            Samples.CLUSTER,
            authority.holder(CertificateRole.CLIENT, TlsMode.REQUIRED).alone(),
            Role.CLI);
    ControlServer mds = opened(ControlServer.start(ANY_PORT, self, fake.mds()));
    OpenRequest request =
        new OpenRequest("demo", "host", "1", AccessMode.EXCLUSIVE, TakeOver.FROM_NOBODY, true);

    assertThat(get(client(withTls, mds.address()).metadata().open(request)))
        .isEqualTo(Samples.OPENED_WITH_KEY);
    assertThat(get(client(identity(Role.CLI), mds.address()).metadata().open(request)).key())
        .isEmpty();
    assertThat(Samples.OPENED_WITH_KEY.toString()).doesNotContain("cdcd", "-51");
  }

  @Test
  void aVolumeThatAnOlderMdsHasCreatedPlainIsAnError() {
    NewVolume wanted = VolumeFixture.request("demo", 1L << 30).withMasterKey(Optional.of(MASTER));

    assertThat(VolumeMessages.create(VolumeMessages.create("1", wanted))).isEqualTo(wanted);
    assertThatThrownBy(() -> VolumeMessages.created(wanted, Samples.VOLUME))
        .hasMessageContaining("without encryption");
  }

  @Test
  void grantsAndContentsCarryTheWrappedKey() {
    Optional<WrappedKey> wrapped =
        Optional.of(new WrappedKey(MASTER, 2, new UUID(3, 4), Bytes.ofText("sealed")));
    Lineage lineage = new Lineage(Samples.VOLUME.id(), 1, List.of(), Optional.empty());
    Grant grant = new Grant(lineage.volume(), 7, Set.of(), false, Optional.of(lineage), wrapped);
    CopysetContents contents =
        new CopysetContents(
            List.of(new CopysetContents.Admission(lineage.volume(), false, Set.of(), wrapped)),
            List.of(),
            Set.of(),
            false);

    assertThat(ChunkserverMessages.grant(ChunkserverMessages.grant(grant).build()))
        .isEqualTo(grant);
    assertThat(ChunkserverMessages.contents(ChunkserverMessages.contents(contents)))
        .isEqualTo(contents);
  }

  @Test
  void theListOfMasterKeysArrivesAsItWas() {
    List<MasterKeyUse> uses =
        List.of(
            new MasterKeyUse(
                MASTER, Optional.of(2), new TreeMap<>(Map.of(1, 3)), 3, Optional.empty()),
            new MasterKeyUse(MASTER, Optional.empty(), new TreeMap<>(), 0, Optional.of("sealed")));

    assertThat(KeyMessages.uses(KeyMessages.uses(uses))).isEqualTo(uses);
  }
}
