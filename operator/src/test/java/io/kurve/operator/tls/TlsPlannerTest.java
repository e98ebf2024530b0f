package io.kurve.operator.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsFiles;
import io.kurve.core.security.TlsStatus;
import io.kurve.operator.api.Reason;
import io.kurve.operator.api.TlsSpec.Mode;
import io.kurve.operator.api.TlsStep;
import io.kurve.operator.engine.Answer;
import io.kurve.operator.tls.TlsPlan.Delivery;
import io.kurve.operator.tls.TlsPlan.Rotation;
import io.kurve.operator.tls.TlsPlanner.Decision;
import io.kurve.operator.tls.TlsPlanner.Life;
import io.kurve.pki.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class TlsPlannerTest {
  private static final Instant START = TlsModel.START;

  private final CertificateAuthority authority = CertificateAuthority.create("first", START);
  private Answer<TlsStatus> status = answer(new TlsStatus(List.of(), List.of()));
  private Answer<Boolean> encrypted = answer(false);
  private List<String> outdatedDrivers = List.of();

  @ParameterizedTest
  @CsvSource({
    "NEW, true, , Optional",
    "NEW, false, , Disabled",
    "NEW, false, Required, Required",
    "NEW, true, Disabled, Disabled",
    "STARTING, true, , Disabled",
    "RETAINED, true, , Disabled",
    "RETAINED, true, Required, Required",
    "SERVING, true, , Disabled",
    "SERVING, true, Required, Accepting"
  })
  void onlyANewClusterGetsTlsUnaskedAndOnlyOneWithoutServersSkipsSteps(
      Life life, boolean imageSupportsTls, Mode wanted, TlsStep first) {
    assertThat(
            TlsPlanner.aim(Optional.empty(), Optional.ofNullable(wanted), life, imageSupportsTls)
                .step())
        .isEqualTo(first);
  }

  @ParameterizedTest
  @EnumSource
  void anUnsetModeKeepsTheRecordedOne(Life life) {
    TlsPlan plan = plan(TlsStep.Required, Mode.Required).withDelivery(new Delivery.Confirmed());

    assertThat(TlsPlanner.aim(Optional.of(plan), Optional.empty(), life, true)).isEqualTo(plan);
  }

  @Test
  void requiredNamesPlainClientsAndWaitsForThemUnlessOverridden() {
    TlsPlan plan = plan(TlsStep.Optional, Mode.Required);
    status = answer(new TlsStatus(List.of(), List.of("db-1", "db-2")));

    assertThat(next(plan).plan()).isEqualTo(plan);
    assertThat(next(plan).finding().message()).contains("db-1, db-2", "disconnectPlainClients");
    assertThat(TlsPlanner.next(plan, observation(), true).plan().step())
        .isEqualTo(TlsStep.Required);
  }

  @Test
  void plainClientsDoNotHoldUpARotation() {
    status = answer(new TlsStatus(List.of(), List.of("db-1")));
    TlsPlan plan = rotating(plan(TlsStep.Optional, Mode.Required));

    assertThat(next(plan).plan().rotation()).isEqualTo(Rotation.REISSUING);
  }

  @ParameterizedTest
  @EnumSource(names = {"Optional", "Required"})
  void encryptedVolumesKeepTlsRequiredAlsoIfTheyAppearDuringTheChange(TlsStep step) {
    encrypted = answer(true);

    Decision decision = next(plan(step, Mode.Disabled));

    assertThat(decision.plan().step()).isEqualTo(TlsStep.Required);
    assertThat(decision.finding().reason()).isEqualTo(Reason.Refused);
  }

  @Test
  void requiredIsNotLoweredWhileItIsUnknownWhetherVolumesAreEncrypted() {
    encrypted = failure(ErrorCode.UNAVAILABLE);

    assertThat(next(plan(TlsStep.Required, Mode.Optional)).plan().step())
        .isEqualTo(TlsStep.Required);
  }

  @Test
  void aRefusedLoweringDoesNotHoldUpARotation() {
    encrypted = answer(true);

    assertThat(next(rotating(plan(TlsStep.Required, Mode.Optional))).plan().rotation())
        .isEqualTo(Rotation.REISSUING);
  }

  @Test
  void anImageWithoutTlsStopsTheSwitchAndTheWayBackStaysOpen() {
    status = failure(ErrorCode.UNSUPPORTED);

    Decision stopped = next(plan(TlsStep.Accepting, Mode.Required));

    assertThat(stopped.plan().step()).isEqualTo(TlsStep.Accepting);
    assertThat(stopped.finding().message()).contains("use a newer image");
    assertThat(next(plan(TlsStep.Accepting, Mode.Disabled)).plan().step())
        .isEqualTo(TlsStep.Disabled);
  }

  @Test
  void theDriverKeepsTheClusterKeyUntilItsPodsCanUseCertificates() {
    outdatedDrivers = List.of("pod kurve-csi-node-x");

    Decision decision = next(plan(TlsStep.Accepting, Mode.Optional));

    assertThat(decision.plan().step()).isEqualTo(TlsStep.Accepting);
    assertThat(decision.finding().message()).contains("kurve-csi-node-x", "upgrade the chart");
  }

  @Test
  void ruleS5ACertificateIsRenewedAfterFourMonths() {
    TlsPlan plan = plan(TlsStep.Required, Mode.Required);
    Map<String, String> first = files(plan, authority, Map.of(), 0);

    assertThat(files(plan, authority, first, 119)).isEqualTo(first);
    assertThat(TlsModel.state(files(plan, authority, first, 123)).expiry())
        .isEqualTo(START.plus(Duration.ofDays(123 + 365)));
  }

  @Test
  void ruleS5DuringARotationOnlyAnExpiredCertificateIsReplacedEarly() {
    TlsPlan plan = plan(TlsStep.Required, Mode.Required);
    Map<String, String> first = files(plan, authority, Map.of(), 0);
    CertificateAuthority second = CertificateAuthority.create("second", START);
    TlsPlan trusting = TlsPlanner.trust(plan, second.certificatePem(), Life.SERVING);

    assertThat(TlsModel.state(files(trusting, second, first, 364)).issuer())
        .isEqualTo(authority.facts().fingerprint());
    assertThat(TlsModel.state(files(trusting, second, first, 366)).issuer())
        .isEqualTo(second.facts().fingerprint());
  }

  @Test
  void theOwnCaIsReplacedOnRequestAndTwoYearsBeforeItExpires() {
    TlsRecord.OwnAuthority own = new TlsRecord.OwnAuthority(authority, 1);

    assertThat(own.isCurrent(1, START.plus(Duration.ofDays(7 * 365)))).isTrue();
    assertThat(own.isCurrent(1, START.plus(Duration.ofDays(9 * 365)))).isFalse();
    assertThat(own.isCurrent(2, START)).isFalse();
  }

  @Test
  void aRecordIsReadBackAndADamagedOneCountsAsLost() {
    Map<String, String> files =
        new TlsRecord(
                plan(TlsStep.Dialing, Mode.Required),
                Optional.of(new TlsRecord.OwnAuthority(authority, 3)))
            .toFiles();

    assertThat(TlsRecord.parse(files).map(TlsRecord::toFiles)).contains(files);
    for (String key : files.keySet()) {
      Map<String, String> damaged = new HashMap<>(files);
      damaged.put(key, "damaged");
      assertThat(TlsRecord.parse(damaged)).as(key).isEmpty();
    }
  }

  @Test
  void losingAllSecretsDoesNotSwitchTlsOff() {
    assertThat(TlsRecord.recover(Map.of(), Optional.of(TlsStep.Required)))
        .map(found -> found.plan().target())
        .contains(Mode.Required);
    assertThat(TlsRecord.recover(Map.of(TlsFiles.MODE, "dial"), Optional.empty()))
        .map(found -> found.plan().step())
        .contains(TlsStep.Dialing);
    assertThat(TlsRecord.recover(Map.of(), Optional.empty())).isEmpty();
  }

  private TlsPlan plan(TlsStep step, Mode target) {
    return new TlsPlan(
        step,
        target,
        List.of(authority.certificatePem()),
        Rotation.NONE,
        new Delivery.Published(START));
  }

  private static TlsPlan rotating(TlsPlan plan) {
    String next = CertificateAuthority.create("second", START).certificatePem();
    return TlsPlanner.trust(plan, next, Life.SERVING).withDelivery(new Delivery.Published(START));
  }

  private static Map<String, String> files(
      TlsPlan plan, CertificateAuthority signer, Map<String, String> present, int day) {
    return RoleFiles.of(
        plan, signer, TlsModel.ID, CertificateRole.NODE, present, START.plus(Duration.ofDays(day)));
  }

  private Decision next(TlsPlan plan) {
    return TlsPlanner.next(plan, observation(), false);
  }

  private Observation observation() {
    return new Observation(
        START.plusSeconds(120),
        Duration.ofSeconds(120),
        status,
        Map.of(),
        List.of(),
        outdatedDrivers,
        encrypted);
  }

  private static <T> Answer<T> answer(T value) {
    return new Answer<>(Optional.of(value), Optional.empty());
  }

  private static <T> Answer<T> failure(ErrorCode code) {
    return new Answer<>(Optional.empty(), Optional.of(new KurveException(code, "no answer", "")));
  }

  @Test
  void theManualsCertManagerCertificateIsRenewedBeforeAnythingIsOverdue() throws IOException {
    Matcher manual =
        Pattern.compile("duration: (\\d+)h.*\\s+renewBefore: (\\d+)h")
            .matcher(Files.readString(Path.of("../docs/operate/tls.md")));
    assertThat(manual.find()).isTrue();

    assertThat(overdueDays(Integer.parseInt(manual.group(1)), Integer.parseInt(manual.group(2))))
        .isZero();
    assertThat(overdueDays(2160, 720)).as("the least that the remedy names").isZero();
    assertThat(overdueDays(2160, 360)).isEqualTo(6);
  }

  /** In the last ten days before cert-manager renews the CA. */
  private long overdueDays(int durationHours, int renewBeforeHours) {
    Instant end = START.plus(Duration.ofHours(durationHours));
    // Backdated, so that it ends when cert-manager's CA would.
    CertificateAuthority signer =
        CertificateAuthority.create(
            "cert-manager", end.minus(Duration.between(START, authority.facts().expiry())));
    TlsPlan plan =
        TlsPlanner.trust(plan(TlsStep.Required, Mode.Required), signer.certificatePem(), Life.NEW);
    Map<String, String> first = files(plan, signer, Map.of(), 0);
    int renewalDay = (durationHours - renewBeforeHours) / 24;
    return IntStream.rangeClosed(renewalDay - 9, renewalDay)
        .filter(day ->
            TlsStatus.isOverdue(
                TlsModel.state(files(plan, signer, first, day)), START.plus(Duration.ofDays(day))))
        .count();
  }
}
