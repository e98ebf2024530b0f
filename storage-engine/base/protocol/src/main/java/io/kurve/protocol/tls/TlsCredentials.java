package io.kurve.protocol.tls;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.TlsFiles;
import io.kurve.core.security.TlsMode;
import io.kurve.core.security.TlsState;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslProvider;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A process's certificate, key, trusted CAs and TLS mode. Share one instance among all of a
 * process's clients. An expired certificate is no error here, so that a server can start and wait
 * for the renewal.
 */
public final class TlsCredentials {
  private static final Logger log = LoggerFactory.getLogger(TlsCredentials.class);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  /** A change counts once the files have been the same for this long. */
  private static final Duration SETTLE_TIME = Duration.ofMillis(200);

  private final ClusterId cluster;
  private final Supplier<TlsMaterial> source;
  private final String origin;
  private final SslProvider provider;
  private volatile TlsContext current;
  private volatile boolean stopped;

  /** Guarded by this. */
  private String loggedProblem = "";

  TlsCredentials(
      ClusterId cluster, Supplier<TlsMaterial> source, String origin, SslProvider provider) {
    this.cluster = cluster;
    this.source = source;
    this.origin = origin;
    this.provider = provider;
    this.current = new TlsContext(cluster, source.get(), origin, provider);
  }

  /**
   * Credentials that never change.
   *
   * @throws KurveException INVALID_ARGUMENT when the parts are damaged, do not belong together, or
   *     belong to another cluster
   */
  public static TlsCredentials of(ClusterId cluster, TlsMaterial material) {
    return new TlsCredentials(
        cluster, () -> material, "the TLS credentials of cluster " + cluster, bestProvider());
  }

  /**
   * Reads a role's TLS folder, and again every second until {@link #stopReloading} or until the
   * result is no longer referenced.
   *
   * @throws KurveException as {@link #of} and {@link TlsMaterial#read}
   */
  public static TlsCredentials watch(ClusterId cluster, Path folder) {
    TlsCredentials credentials =
        new TlsCredentials(
            cluster, () -> TlsMaterial.read(folder), folder.toString(), bestProvider());
    WeakReference<TlsCredentials> watched = new WeakReference<>(credentials);
    var _ = Thread.ofPlatform().daemon().name("tls-reload").start(() -> poll(watched));
    return credentials;
  }

  private static SslProvider bestProvider() {
    return OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK;
  }

  private static void poll(WeakReference<TlsCredentials> watched) {
    try {
      do {
        Thread.sleep(POLL_INTERVAL);
      } while (reloadIfInUse(watched));
    } catch (InterruptedException interrupted) {
      log.warn("TLS files are no longer reloaded: the thread was interrupted");
    }
  }

  private static boolean reloadIfInUse(WeakReference<TlsCredentials> watched)
      throws InterruptedException {
    TlsCredentials credentials = watched.get();
    if (credentials != null) {
      credentials.reload();
    }
    return credentials != null && !credentials.stopped;
  }

  /** Keeps the current certificate for good. Once this returns, the files are not read again. */
  public synchronized void stopReloading() {
    stopped = true;
  }

  /** Takes over changed files now. If they are not a valid set, logs why and keeps the last one. */
  public synchronized void reload() throws InterruptedException {
    if (stopped) {
      return;
    }
    try {
      TlsMaterial read = source.get();
      if (!read.equals(current.material())) {
        // The files are read one by one, and a bundle cut after its first CA looks complete.
        Thread.sleep(SETTLE_TIME);
        if (read.equals(source.get())) {
          replace(new TlsContext(cluster, read, origin, provider));
        }
      }
      current.own().dateProblem().ifPresentOrElse(this::logDateProblem, () -> loggedProblem = "");
    } catch (RuntimeException invalid) {
      String problem =
          invalid instanceof KurveException known ? known.oneLine() : invalid.toString();
      if (isNew(problem)) {
        log.warn("keeping the last valid TLS files: {}", problem);
      }
    }
  }

  private void replace(TlsContext next) {
    String file = TlsFiles.CERTIFICATE + " in " + origin;
    if (next.own().role() != role()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          file + " has the role " + next.own().role().word() + ", not " + role().word(),
          TlsContext.COPY_AGAIN);
    }
    Optional<String> problem = next.own().dateProblem();
    if (problem.isPresent() && current.own().dateProblem().isEmpty()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT, file + " " + problem.get(), TlsContext.RENEW);
    }
    current = next;
    log.info("reloaded {}", this);
  }

  private void logDateProblem(String problem) {
    if (isNew(problem)) {
      log.error("the certificate in {} {} — {}", origin, problem, TlsContext.RENEW);
    }
  }

  private boolean isNew(String problem) {
    boolean changed = !problem.equals(loggedProblem);
    loggedProblem = problem;
    return changed;
  }

  public TlsMode mode() {
    return current.material().mode();
  }

  public CertificateRole role() {
    return current.own().role();
  }

  public TlsState state() {
    return current.state();
  }

  /**
   * Whether the mode admits a caller without TLS.
   *
   * @param server whether the caller is one of the cluster's servers
   */
  public boolean admitsPlain(boolean server) {
    return switch (mode()) {
      case ACCEPT, DIAL -> true;
      case OPTIONAL -> !server;
      case REQUIRED -> false;
    };
  }

  TlsContext current() {
    return current;
  }

  @Override
  public String toString() {
    return "%s: role %s, mode %s, valid until %s, TLS by %s"
        .formatted(
            origin,
            role().word(),
            mode().word(),
            current.own().expiry(),
            provider == SslProvider.JDK ? "the JDK" : "BoringSSL");
  }
}
