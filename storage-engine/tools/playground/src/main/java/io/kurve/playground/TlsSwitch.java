package io.kurve.playground;

import io.kurve.admin.Connections;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Maintenance.StopAnswer;
import io.kurve.core.metadata.MasterKeyUse;
import io.kurve.core.security.TlsMode;
import io.kurve.core.text.ShellWord;
import io.kurve.pki.CertificateFolder.Result;
import io.kurve.protocol.handshake.CredentialFiles;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Changes the TLS mode of a running playground while I/O continues. Servers without certificates
 * restart one by one. The mode then moves one step at a time, and each step waits until every
 * running server reports it. An interrupted switch can be repeated or reversed.
 */
record TlsSwitch(
    Servers servers, PlaygroundCertificates certificates, Supplier<Connections.Cluster> cluster) {
  private static final Duration STEP_LIMIT = Duration.ofSeconds(60);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /** Returns what is still missing, or nothing. */
  private interface Condition {
    Optional<String> obstacle() throws IOException, InterruptedException;
  }

  void switchTo(TlsMode wanted, Result before) throws IOException, InterruptedException {
    if (before.mode() == TlsMode.REQUIRED && wanted != TlsMode.REQUIRED) {
      refuseIfEncrypted();
    }
    if (wanted != TlsMode.ACCEPT) {
      restartThoseWithoutCertificates();
    }
    Result state = before;
    awaitLoaded(state);
    while (state.mode() != wanted) {
      TlsMode next = stepTowards(state.mode(), wanted);
      servers.progress().accept("switching TLS to the mode " + next.word() + " ...");
      state = certificates.setMode(next, Instant.now());
      awaitLoaded(state);
    }
  }

  static TlsMode stepTowards(TlsMode from, TlsMode wanted) {
    boolean passesDial = from == TlsMode.ACCEPT || wanted == TlsMode.ACCEPT;
    return passesDial && from != TlsMode.DIAL ? TlsMode.DIAL : wanted;
  }

  /** Waits until the running servers that have certificates use those of the given state. */
  void awaitLoaded(Result state) throws IOException, InterruptedException {
    Roles roles = servers.roles();
    for (Roles.Spec spec : roles.all()) {
      if (!spec.role().equals(Roles.KEEPER)) {
        await(
            spec,
            () -> hasCertificates(spec) ? TlsReport.lag(spec.metrics(), state) : Optional.empty());
      }
    }
  }

  private void refuseIfEncrypted() throws InterruptedException {
    for (MasterKeyUse key : ask(() -> cluster.get().volumes().masterKeys())) {
      if (!key.volumesByVersion().isEmpty()) {
        throw new KurveException(
            ErrorCode.IN_USE,
            "TLS stays required, because master key " + key.name() + " has encrypted data",
            "omit --tls, or first delete the encrypted volumes and file systems");
      }
    }
  }

  private void restartThoseWithoutCertificates() throws IOException, InterruptedException {
    Roles roles = servers.roles();
    for (Roles.Spec mds : roles.mds()) {
      restartIfNeeded(mds);
    }
    for (Roles.Spec chunkserver : roles.chunkservers()) {
      if (lacksCertificates(chunkserver)) {
        await(chunkserver, () -> permitStop(chunkserver.name()));
        restartIfNeeded(chunkserver);
      }
    }
    restartIfNeeded(roles.metaserver());
    for (Roles.Spec host : roles.hosts()) {
      // A keeper starts every host with the same command. The host holds the devices meanwhile.
      if (lacksCertificates(roles.keeperOf(host))) {
        servers.process(roles.keeperOf(host)).kill();
        servers.startHosts().await();
      }
      if (lacksCertificates(host)) {
        servers.progress().accept("replacing " + host.name() + " ...");
        await(host, () -> servers.replaceHost(host));
      }
    }
  }

  private void restartIfNeeded(Roles.Spec spec) throws IOException, InterruptedException {
    if (lacksCertificates(spec)) {
      servers.process(spec).stop(STOP_TIMEOUT);
      servers.start(List.of(spec)).await();
    }
  }

  private Optional<String> permitStop(String server) throws InterruptedException {
    return switch (ask(() -> cluster.get().maintenance().permitStop(server, STEP_LIMIT))) {
      case StopAnswer.Permitted _ -> Optional.empty();
      case StopAnswer.Refused refused -> Optional.of(refused.text());
    };
  }

  private boolean hasCertificates(Roles.Spec spec) {
    return servers.process(spec).arguments().contains(CredentialFiles.TLS_DIR.name());
  }

  private boolean lacksCertificates(Roles.Spec spec) {
    return servers.process(spec).find().isPresent() && !hasCertificates(spec);
  }

  private static <T> T ask(Supplier<CompletionStage<T>> question) throws InterruptedException {
    return Playground.untilAnswered(
        () -> Connections.await(question.get(), STEP_LIMIT, "the MDS"),
        Instant.now().plus(STEP_LIMIT));
  }

  private void await(Roles.Spec spec, Condition condition)
      throws IOException, InterruptedException {
    Instant end = Instant.now().plus(STEP_LIMIT);
    for (Optional<String> obstacle = condition.obstacle();
        obstacle.isPresent();
        obstacle = condition.obstacle()) {
      if (Instant.now().isAfter(end)) {
        throw new KurveException(
            ErrorCode.DEADLINE_EXCEEDED,
            "the TLS settings of %s are not applied after %d s: %s"
                .formatted(spec.name(), STEP_LIMIT.toSeconds(), obstacle.get()),
            "see `kurve playground logs %s --dir %s`, and run the command again"
                .formatted(spec.name(), ShellWord.of(servers.layout().directory())));
      }
      TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL.toMillis());
    }
  }
}
