package io.kurve.pki;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsMode;
import io.kurve.pki.CertificateFolder.Change;
import io.kurve.pki.CertificateFolder.Result;
import io.kurve.pki.CertificateFolder.Step;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CertificateFolderTest {
  private static final Instant START = Instant.parse("2030-01-01T00:00:00Z");
  private static final ClusterId CLUSTER = new ClusterId(new UUID(1, 2));
  private static final Change NOTHING = change(null, null, null);

  private final Path directory;
  private final CertificateFolder folder;
  private Instant now = START;

  CertificateFolderTest(@TempDir Path parent) {
    directory = parent.resolve("tls");
    folder = new CertificateFolder(directory);
  }

  @Test
  void makesPrivateFoldersAndASecondRunChangesNothing() throws Exception {
    assertThat(folder.mode()).isEmpty();
    assertThat(update(NOTHING).issued()).containsExactly(CertificateRole.values());
    assertThat(directory.resolve("disk-agent/mode")).hasContent("required");
    Map<Path, String> before = files();
    for (Path file : before.keySet()) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
          .isEqualTo("rw-------");
    }
    assertThat(update(NOTHING).issued()).isEmpty();
    assertThat(files()).isEqualTo(before);
  }

  @Test
  void renewsWhatIsDueExpiredDamagedOrRequested() throws Exception {
    CertificateFacts authority = update(NOTHING).authority();
    Files.write(directory.resolve("node/tls.key"), new byte[] {-1, 0});
    Files.delete(directory.resolve("mds/tls.crt"));
    assertThat(update(NOTHING).issued()).containsExactly(CertificateRole.MDS, CertificateRole.NODE);
    for (int day : List.of(130, 900)) {
      now = START.plus(Duration.ofDays(day));
      assertThat(update(NOTHING).expiry()).isEqualTo(now.plus(Duration.ofDays(365)));
    }
    Result forced =
        update(
            new Change(
                Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), true));
    assertThat(forced.issued()).containsExactly(CertificateRole.values());
    assertThat(forced.authority()).isEqualTo(authority);
  }

  @Test
  void replacesTheCaInThreeStepsThatCanBeRepeatedButNotSkipped() throws Exception {
    CertificateFacts old = update(NOTHING).authority();
    refused(step(Step.REISSUE), ErrorCode.REFUSED);

    assertThat(update(step(Step.TRUST)).issued()).isEmpty();
    List<CertificateFacts> both = trusted();
    assertThat(both).hasSize(2).startsWith(old);
    assertThat(update(step(Step.TRUST)).nextStep()).contains(Step.REISSUE);
    refused(step(Step.DROP), ErrorCode.REFUSED);

    assertThat(update(step(Step.REISSUE)).issued()).containsExactly(CertificateRole.values());
    assertThat(update(step(Step.REISSUE)).nextStep()).contains(Step.DROP);
    assertThat(trusted()).isEqualTo(both);
    refused(step(Step.TRUST), ErrorCode.REFUSED);

    assertThat(update(step(Step.DROP)).nextStep()).isEmpty();
    assertThat(update(step(Step.DROP)).authority()).isEqualTo(both.getLast());
    assertThat(trusted()).containsExactly(both.getLast());
  }

  @Test
  void anExpiredCaIsReplacedOnlyOnRequest() throws Exception {
    update(NOTHING);
    now = START.plus(Duration.ofDays(4000));
    refused(NOTHING, ErrorCode.REFUSED);
    for (Step step : Step.values()) {
      assertThat(update(step(step)).expiry()).isAfter(now);
    }
    assertThat(trusted()).hasSize(1);
  }

  @Test
  void usesTheAdministratorsCaAndNeverSwapsItByAccident() throws Exception {
    CertificateAuthority first = CertificateAuthority.create("first", now);
    CertificateAuthority second = CertificateAuthority.create("second", now);
    assertThat(update(change(null, first, null)).authority()).isEqualTo(first.facts());
    assertThat(update(change(null, first, null)).issued()).isEmpty();
    refused(change(null, second, null), ErrorCode.ALREADY_EXISTS);
    refused(change(null, first, Step.TRUST), ErrorCode.INVALID_ARGUMENT);
    update(change(null, second, Step.TRUST));
    refused(
        change(null, CertificateAuthority.create("third", now), Step.TRUST),
        ErrorCode.ALREADY_EXISTS);
    assertThat(update(change(null, second, Step.REISSUE)).authority()).isEqualTo(second.facts());
  }

  @Test
  void refusesAnotherClusterAndADamagedOrLostCa() throws Exception {
    assertThatThrownBy(() -> update(step(Step.TRUST))).hasMessageContaining("has no CA");
    assertThat(directory).doesNotExist();
    update(NOTHING);
    refused(
        new Change(
            Optional.of(new ClusterId(new UUID(3, 4))),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            true),
        ErrorCode.ALREADY_EXISTS);
    for (String name : List.of("current.pem", "mode", "cluster-id")) {
      Files.writeString(directory.resolve("authority").resolve(name), "damaged");
      refused(NOTHING, ErrorCode.BAD_STORE);
    }
    Files.delete(directory.resolve("authority/current.pem"));
    refused(NOTHING, ErrorCode.NOT_FOUND);
  }

  @Test
  void theModeNeverSkipsDial() throws Exception {
    update(change(TlsMode.ACCEPT, null, null));
    refused(change(TlsMode.OPTIONAL, null, null), ErrorCode.REFUSED);
    update(change(TlsMode.DIAL, null, null));
    update(change(TlsMode.REQUIRED, null, null));
    refused(change(TlsMode.ACCEPT, null, null), ErrorCode.REFUSED);
    update(change(TlsMode.OPTIONAL, null, null));
    assertThat(update(NOTHING).mode()).isEqualTo(TlsMode.OPTIONAL);
    assertThat(directory.resolve("chunkserver/mode")).hasContent("optional");
  }

  private Result update(Change change) throws IOException {
    return folder.update(change, now);
  }

  private void refused(Change change, ErrorCode code) throws IOException {
    Map<Path, String> before = files();
    assertThatThrownBy(() -> update(change))
        .isInstanceOfSatisfying(KurveException.class, e -> assertThat(e.code()).isEqualTo(code));
    assertThat(files()).isEqualTo(before);
  }

  private List<CertificateFacts> trusted() throws IOException {
    return CertificateFacts.ofBundle(Files.readString(directory.resolve("node/ca.crt")));
  }

  private Map<Path, String> files() throws IOException {
    Map<Path, String> files = new TreeMap<>();
    try (Stream<Path> tree = Files.walk(directory)) {
      for (Path file : tree.filter(Files::isRegularFile).toList()) {
        files.put(file, Files.readString(file));
      }
    }
    return files;
  }

  private static Change step(Step step) {
    return change(null, null, step);
  }

  private static Change change(
      @Nullable TlsMode mode, @Nullable CertificateAuthority authority, @Nullable Step step) {
    return new Change(
        Optional.of(CLUSTER),
        Optional.ofNullable(mode),
        Optional.ofNullable(authority),
        Optional.ofNullable(step),
        false);
  }
}
