package io.kurve.metastore.etcd;

import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metastore.MetaStore.Warning;
import io.kurve.core.unit.ByteSize;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How full the members' databases are. Before 3.6, etcd tells its quota only in the metrics on its
 * client port (ADR 069). One full member stops the writes of all.
 */
final class EtcdQuota {
  private static final Logger LOG = LoggerFactory.getLogger(EtcdQuota.class);
  private static final double WARNING_SHARE = 0.8;
  private static final int TIMEOUT_MILLIS = 3000;
  private static final int MAX_METRICS_BYTES = 4 << 20;

  private final List<HostAndPort> members;
  private final Optional<SSLSocketFactory> tls;
  private final Set<HostAndPort> unmeasured = ConcurrentHashMap.newKeySet();
  private volatile Optional<Warning> warning = Optional.empty();

  private record Use(HostAndPort member, long sizeBytes, long quotaBytes) {
    /** Negative when the quota is turned off. */
    double share() {
      return (double) sizeBytes / quotaBytes;
    }
  }

  EtcdQuota(List<HostAndPort> members, Optional<SSLContext> tls) {
    this.members = members;
    this.tls = tls.map(SSLContext::getSocketFactory);
  }

  Optional<Warning> warning() {
    return warning;
  }

  /** Blocks. If no member answers, the last result stays. */
  void measure() {
    members.stream()
        .flatMap(member -> use(member).stream())
        .max(Comparator.comparingDouble(Use::share))
        .ifPresent(fullest -> warning = warningOf(fullest));
  }

  private static Optional<Warning> warningOf(Use use) {
    if (use.share() < WARNING_SHARE) {
      return Optional.empty();
    }
    return Optional.of(
        new Warning(
            Warning.Kind.NEAR_QUOTA,
            "etcd at %s uses %d%% of its quota of %s; at 100%% it refuses all writes"
                .formatted(
                    use.member(),
                    (int) (use.share() * 100),
                    new ByteSize(use.quotaBytes()).toHuman()),
            "run `etcdctl defrag` on each member, or raise etcd's --quota-backend-bytes; if the"
                + " quota was reached, also run `etcdctl alarm disarm`"));
  }

  private Optional<Use> use(HostAndPort member) {
    try {
      String metrics = metrics(member);
      Use use =
          new Use(
              member,
              gauge(metrics, "etcd_mvcc_db_total_size_in_bytes"),
              gauge(metrics, "etcd_server_quota_backend_bytes"));
      unmeasured.remove(member);
      // A member that is starting has not set its quota yet.
      return use.quotaBytes() == 0 ? Optional.empty() : Optional.of(use);
    } catch (IOException | URISyntaxException e) {
      if (unmeasured.add(member)) {
        LOG.info("can't read how full etcd at {} is: {}", member, e.toString());
      }
      return Optional.empty();
    }
  }

  private String metrics(HostAndPort member) throws IOException, URISyntaxException {
    URI address = new URI((tls.isPresent() ? "https://" : "http://") + member + "/metrics");
    URLConnection connection = address.toURL().openConnection(Proxy.NO_PROXY);
    connection.setConnectTimeout(TIMEOUT_MILLIS);
    connection.setReadTimeout(TIMEOUT_MILLIS);
    if (connection instanceof HttpsURLConnection secure) {
      tls.ifPresent(secure::setSSLSocketFactory);
    }
    try (InputStream body = connection.getInputStream()) {
      return new String(body.readNBytes(MAX_METRICS_BYTES), StandardCharsets.UTF_8);
    }
  }

  private static long gauge(String metrics, String name) throws IOException {
    Matcher line =
        Pattern.compile("(?m)^" + name + " (-?\\d+(\\.\\d+)?(e\\+\\d+)?)$").matcher(metrics);
    if (!line.find()) {
      throw new IOException("its metrics lack " + name);
    }
    return (long) Double.parseDouble(line.group(1));
  }
}
