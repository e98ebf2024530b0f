package io.kurve.mds.keystore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.security.MasterKeyStore;
import io.kurve.core.security.WrappedKey;
import io.kurve.mds.keystore.FakeVault.Answer;
import io.kurve.testkit.network.SlowRelay;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The settings, logins and failures of a transit key. {@link RealVaultTest} has the protocol. */
class TransitTest extends KeyStoreFixture {
  private final FakeVault vault = new FakeVault();

  TransitTest() throws IOException {}

  @AfterEach
  void stopVault() {
    vault.close();
  }

  private void configure(String lines) throws IOException {
    write("prod.token", "token-1\n");
    write("prod.vault", "# The production key.\naddress = " + vault.address() + "/\n" + lines);
  }

  @Test
  void aRotationInVaultIsFollowed() throws IOException {
    configure("token-file=prod.token\nmount=keys/transit\nkey=kurve\nnamespace=team/");
    WrappedKey first = await(store.generate(NAME));

    vault.version = 2;

    assertThat(await(store.newestVersion(NAME))).isEqualTo(2);
    WrappedKey second = await(store.rewrap(first));
    assertThat(second.version()).isEqualTo(2);
    assertThat(await(store.unwrap(second))).isEqualTo(await(store.unwrap(first)));
    assertThat(vault.requests).allMatch(path -> path.matches("team/v1/keys/transit/\\w+/kurve"));
  }

  @Test
  void theTokenFileIsReadAgain() throws IOException {
    configure("token-file=prod.token");
    vault.token = "token-2";
    assertThat(refusal(store.generate(NAME)))
        .contains("permission denied", "renew")
        .doesNotContain("token-1");

    write("prod.token", "token-2");

    assertThat(await(store.generate(NAME)).version()).isOne();
  }

  @Test
  void aKubernetesLoginIsRepeatedOnlyWhenItsTokenHasExpired() throws IOException {
    configure("kubernetes-role=kurve\nkubernetes-token-file=account");
    write("account", "account");
    WrappedKey key = await(store.generate(NAME));

    vault.token = "token-2";
    await(store.unwrap(key));

    assertThat(vault.requests).filteredOn("/v1/auth/kubernetes/login"::equals).hasSize(2);
    vault.token = "token-3";
    write("account", "stranger");
    assertThat(refusal(store.unwrap(key))).contains("service account").doesNotContain("stranger");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "503|{\"errors\":[\"Vault is sealed\"]}|Vault is sealed",
        "404|{\"errors\":[]}|restore the transit key",
        "307|moved|HTTP 307",
        "200|<html>secret|without a valid /data/plaintext",
        "200|{\"data\":{\"plaintext\":\"secret\"}}|without a valid /data/plaintext"
      })
  void ruleS13EveryOtherAnswerIsOneClearError(int status, String body, String expected)
      throws IOException {
    configure("token-file=prod.token");
    WrappedKey key = await(store.generate(NAME));

    vault.fixedAnswer = Optional.of(new Answer(status, body));

    assertThat(refusal(store.unwrap(key)))
        .contains("master key prod", vault.address(), expected)
        .doesNotContain("secret");
  }

  @Test
  @Tag("long")
  void aConnectionMayTakeLongerThanACall() throws IOException {
    int port = URI.create(vault.address()).getPort();
    try (SlowRelay relay = new SlowRelay(port, Duration.ofSeconds(4))) {
      write("prod.token", "token-1");
      write("prod.vault", "address=http://" + relay.address() + "\ntoken-file=prod.token");

      assertThat(
              Stream.generate(() -> store.newestVersion(NAME).toCompletableFuture())
                  .limit(8)
                  .filter(call -> !call.isCompletedExceptionally())
                  .map(KeyStoreFixture::await)
                  .findFirst())
          .contains(1);
    }
  }

  @Test
  void aStalledAnswerTimesOut() throws IOException {
    configure("token-file=prod.token");
    vault.stalls = true;

    assertThat(refusal(store.generate(NAME))).contains("did not answer");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "token=secret|line 3 is not a setting",
        "secret|line 3 is not a setting",
        "address=secret|address is set twice",
        "key=prod|either token-file or kubernetes-role",
        "key=../secret|key is not a name",
        "token-file=absent|can't be read",
        "token-file=prod.vault|does not hold a token",
        "token-file=prod.token;ca-file=prod.token|holds no certificate"
      })
  void badSettingsAreExplainedWithoutACall(String lines, String expected) throws IOException {
    configure(lines.replace(';', '\n'));

    assertThat(refusal(store.generate(NAME))).contains(expected).doesNotContain("secret");
    assertThat(vault.requests).isEmpty();
  }

  @Test
  void aNameWithBothFilesAndSettingsIsRefused() throws IOException {
    configure("token-file=prod.token");
    write("prod.1", "11".repeat(32));

    assertThat(refusal(store.generate(NAME))).contains("both version files and Vault settings");
  }

  @Test
  void plainHttpIsOnlyForLoopback() throws IOException {
    write("prod.vault", "address=http://vault.invalid:8200\ntoken-file=prod.token");

    assertThatThrownBy(() -> VaultSettings.read(folder.resolve("prod.vault"), NAME))
        .hasMessageContaining("without TLS");
  }

  private void issueToken(long ttlHours, long maxHours, boolean renewable) throws IOException {
    configure("token-file=prod.token");
    vault.ttl = Duration.ofHours(ttlHours).toSeconds();
    vault.end = vault.ttl;
    vault.maxTtl = Duration.ofHours(maxHours).toSeconds();
    vault.renewable = renewable;
  }

  private List<MasterKeyStore.Expiry> renewAt(Duration age) {
    vault.now = age.toSeconds();
    store.renewTokens(age.toNanos());
    return store.expiringTokens();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 72})
  void aPeriodicOrEndlessTokenLivesOnWithoutAWarning(int ttlHours) throws IOException {
    issueToken(ttlHours, Integer.MAX_VALUE, true);
    for (int day = 0; day < 12; day += 2) {
      assertThat(renewAt(Duration.ofDays(day))).isEmpty();
    }

    assertThat(await(store.newestVersion(NAME))).isOne();
  }

  @ParameterizedTest
  @CsvSource({"true, none", "false, none", "true, renew-self"})
  void aTokenThatMustEndIsWarnedOfAWeekAheadUntilItIsReplaced(boolean renewable, String denied)
      throws IOException {
    issueToken(768, 768, renewable);
    vault.deniedPath = denied;
    assertThat(renewAt(Duration.ofDays(24))).isEmpty();
    assertThat(renewAt(Duration.ofDays(26)))
        .containsExactly(new MasterKeyStore.Expiry(NAME, Instant.EPOCH.plus(Duration.ofDays(32))));

    vault.token = "token-2";
    vault.ttl = 0;
    write("prod.token", "token-2");
    assertThat(renewAt(Duration.ofDays(26))).isEmpty();
  }

  @Test
  void aShortTokenOfAnAgentIsNotWarnedOf() throws IOException {
    issueToken(1, 1, true);
    assertThat(renewAt(Duration.ofMinutes(55))).isEmpty();
  }

  @Test
  void aTokenThatMayNotLookItselfUpWorksAndIsSeldomAskedAbout() throws IOException {
    issueToken(768, 768, true);
    vault.deniedPath = "lookup-self";
    for (int minute = 0; minute < 60; minute++) {
      assertThat(renewAt(Duration.ofMinutes(minute))).isEmpty();
    }

    assertThat(vault.requests).hasSizeBetween(2, 10);
    assertThat(await(store.newestVersion(NAME))).isOne();
  }
}
