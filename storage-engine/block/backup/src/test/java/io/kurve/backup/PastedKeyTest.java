package io.kurve.backup;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PastedKeyTest {
  private static final String SECRET = "0123456789abcdef0123456789abcdef";

  private final Rig rig = new Rig();

  @ParameterizedTest
  @ValueSource(strings = {"KEY  \n", "KEY\n   \n", "KEY\t\r\n", "\n  KEY ", "\uFEFFKEY\u00A0\r\n"})
  void aKeyWithWhiteSpaceOpensAndContinuesTheBackups(String file) {
    rig.key = Rig.key(SECRET);
    Backup first = rig.backUp("a", 0);
    MetadataCopies copies = new MetadataCopies(rig.repository(rig.bucket), rig.cluster.id());
    MetadataCopies.Copy copy = copies.add(new byte[] {7}, rig.key, 1);

    rig.key = Rig.key(file.replace("KEY", SECRET));

    rig.assertRestores("a");
    assertThat(copies.read(copy, rig.key, Rig.GIB)).containsExactly(7);
    assertThat(rig.backUp("b", Rig.MIB).description().orElseThrow().parent()).contains(first.id());
    rig.key = Rig.key(SECRET);
    rig.assertRestores("b");
  }

  @Test
  void backupsThatWereMadeWithTheSpacesStillOpenWithThem() {
    rig.key = Rig.key(SECRET + " ".repeat(4000));

    assertThat(rig.backUp("a", 0).description().orElseThrow().keyId())
        .isEqualTo(rig.key.map(EncryptionKey::id))
        .isNotEqualTo(Rig.key(SECRET).map(EncryptionKey::id));
    rig.assertRestores("a");
  }
}
