package io.kurve.fsprotocol;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PosixAclTest {
  private static final String VERSION = "02000000";
  private static final String OWNER_RW = "01000600ffffffff";
  private static final String USER_RWX = "02000700e9030000";
  private static final String GROUP_R = "04000400ffffffff";
  private static final String MASK_RX = "10000500ffffffff";
  private static final String OTHERS_NONE = "20000000ffffffff";

  private static PosixAcl acl(String entries) {
    return PosixAcl.parse(ByteString.fromHex(VERSION + entries)).orElseThrow();
  }

  @Test
  void theMaskTakesTheGroupsPlaceInTheMode() {
    PosixAcl acl = acl(OWNER_RW + USER_RWX + GROUP_R + MASK_RX + OTHERS_NONE);
    assertThat(acl.isExtended()).isTrue();
    assertThat(acl.modeAfterSetting(0103777, false)).isEqualTo(03650);
    assertThat(acl.modeAfterSetting(0103777, true)).isEqualTo(01650);
    assertThat(acl.modeOfNewFile(0102666)).isEqualTo(02640);
    assertThat(acl.withMode(0621))
        .isEqualTo(
            ByteString.fromHex(
                VERSION + OWNER_RW + USER_RWX + GROUP_R + "10000200ffffffff20000100ffffffff"));
  }

  @Test
  void threeEntriesAreOnlyAMode() {
    PosixAcl acl = acl(OWNER_RW + GROUP_R + OTHERS_NONE);
    assertThat(acl.isExtended()).isFalse();
    assertThat(acl.modeAfterSetting(0777, false)).isEqualTo(0640);
    assertThat(PosixAcl.isName(PosixAcl.ACCESS) && PosixAcl.isName(PosixAcl.DEFAULT)).isTrue();
    assertThat(PosixAcl.isName(ByteString.copyFromUtf8("system.nfs4_acl"))).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        VERSION,
        "01000000" + OWNER_RW + GROUP_R + OTHERS_NONE,
        VERSION + OWNER_RW + GROUP_R + OTHERS_NONE + "00",
        VERSION + OWNER_RW + USER_RWX + GROUP_R + OTHERS_NONE,
        VERSION + OWNER_RW + GROUP_R + USER_RWX + MASK_RX + OTHERS_NONE,
        VERSION + OWNER_RW + OWNER_RW + GROUP_R + OTHERS_NONE,
        VERSION + "01000800ffffffff" + GROUP_R + OTHERS_NONE,
        VERSION + OWNER_RW + GROUP_R + OTHERS_NONE + "40000000ffffffff"
      })
  void whatLinuxRefusesIsInvalid(String hex) {
    assertThat(PosixAcl.parse(ByteString.fromHex(hex))).isEmpty();
  }
}
