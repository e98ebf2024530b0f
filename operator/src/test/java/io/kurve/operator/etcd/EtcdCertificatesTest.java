package io.kurve.operator.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.operator.etcd.EtcdCertificates.Issuer;
import io.kurve.pki.CertificateAuthority;
import io.kurve.pki.Issued;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class EtcdCertificatesTest {
  private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");

  private final CertificateAuthority old = CertificateAuthority.create("old", NOW);
  private final CertificateAuthority authority = CertificateAuthority.create("new", NOW);
  private final Issuer issuer = after(Duration.ZERO);
  private final EtcdCertificates shared =
      EtcdCertificates.shared(new Issued(old.certificatePem(), old.keyPem()));

  @Test
  void ruleS6EachStepAcceptsItsNeighboursAndTheLastRefusesTheRetiredCertificate() {
    List<EtcdCertificates> steps =
        Stream.iterate(shared, step -> step.next(issuer, true)).limit(5).toList();

    for (int i = 1; i < steps.size(); i++) {
      assertAccepts(steps.get(i - 1), steps.get(i));
      assertAccepts(steps.get(i), steps.get(i - 1));
    }
    EtcdCertificates last = steps.getLast();
    assertThat(last).isEqualTo(steps.get(3));
    assertThat(shared.client().isAcceptedBy(last.member().revision())).isFalse();
    assertThat(last.member().own().keyPem()).isNotEqualTo(last.client().own().keyPem());
  }

  @Test
  void onlyTheFirstStepIsTakenBeforeThePodsHaveRestarted() {
    EtcdCertificates trusting = shared.next(issuer, false);
    EtcdCertificates reissued = trusting.next(issuer, true);

    assertThat(trusting.client().trusts(authority)).isTrue();
    assertThat(trusting.next(issuer, false)).isEqualTo(trusting);
    assertThat(reissued.next(issuer, false)).isEqualTo(reissued);
  }

  @Test
  void aHalfWrittenStepIsFinishedBeforeTheNext() {
    EtcdCertificates trusting = shared.next(issuer, true);
    EtcdCertificates reissued = trusting.next(issuer, true);

    assertThat(new EtcdCertificates(trusting.member(), shared.client()).next(issuer, true))
        .isEqualTo(trusting);
    assertThat(
            new EtcdCertificates(reissued.member(), trusting.client()).next(issuer, true).member())
        .isEqualTo(reissued.member());
  }

  @Test
  void aRenewalWaitsForNoPodAndRestartsNoMember() {
    EtcdCertificates first = issuer.first();
    assertThat(first.next(after(Duration.ofDays(100)), false)).isEqualTo(first);

    EtcdCertificates renewed = first.next(after(Duration.ofDays(130)), false);

    assertThat(List.of(renewed.member(), renewed.client()))
        .allMatch(one -> one.own().facts().isValidAt(NOW.plus(Duration.ofDays(400))));
    assertThat(renewed.member().revision()).isEqualTo(first.member().revision());
  }

  @Test
  void expiredCertificatesOfTheOldAuthorityAreReplacedAtOnce() {
    Issuer late = after(Duration.ofDays(400));

    EtcdCertificates expired = new Issuer(old, List.of("etcd-0"), NOW).first();

    assertThat(expired.next(late, false).next(late, false).areSignedBy(authority)).isTrue();
  }

  @Test
  void damagedFilesCountAsMissing() {
    EtcdCredentials member = issuer.first().member();

    assertThat(EtcdCredentials.fromFiles(member.toFiles())).contains(member);
    assertThat(EtcdCredentials.fromFiles(Map.of("tls.crt", "x", "tls.key", "x", "ca.crt", "x")))
        .isEmpty();
  }

  private Issuer after(Duration time) {
    return new Issuer(authority, List.of("etcd-0"), NOW.plus(time));
  }

  private static void assertAccepts(EtcdCertificates one, EtcdCertificates other) {
    assertThat(other.member().isAcceptedBy(one.member().revision())).isTrue();
    assertThat(other.member().isAcceptedBy(one.client().revision())).isTrue();
    assertThat(other.client().isAcceptedBy(one.member().revision())).isTrue();
  }
}
