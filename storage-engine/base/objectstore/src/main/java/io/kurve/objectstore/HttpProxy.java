package io.kurve.objectstore;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.object.Bucket;
import java.net.URI;
import java.net.URL;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;

/**
 * The proxy for a bucket, chosen from the environment by curl's rules.
 *
 * @param variable the one that names the proxy
 * @param login USER[:PASSWORD], percent-encoded
 */
record HttpProxy(String variable, URI address, Optional<String> login) {
  private static final Pattern URL =
      Pattern.compile(
          "(?i)(?:(?<scheme>https?)://)?(?:(?<login>(?:[^/%]|%\\p{XDigit}{2})*)@)?(?<host>[a-z0-9][a-z0-9.-]*|\\[[0-9a-f:.]+\\])(?::(?<port>\\d{1,5}))?/?");

  /** Empty for a direct connection. */
  static Optional<HttpProxy> of(Bucket bucket, Function<String, Optional<String>> variables) {
    if (isExempt(bucket, variables)) {
      return Optional.empty();
    }
    return spelling(bucket.endpoint().getScheme() + "_proxy", variables)
        .map(name -> parse(name, variables).orElseThrow(() -> unusable(name)))
        // ALL_PROXY often names a SOCKS proxy that is meant for other programs.
        .or(() -> spelling("all_proxy", variables).flatMap(name -> parse(name, variables)));
  }

  /** Whether the connection is direct only because HTTP_PROXY does not apply to https. */
  static boolean isOnlyForHttp(Bucket bucket, Function<String, Optional<String>> variables) {
    return spelling("http_proxy", variables).isPresent()
        && !isExempt(bucket, variables)
        && of(bucket, variables).isEmpty();
  }

  private static boolean isExempt(Bucket bucket, Function<String, Optional<String>> variables) {
    URI endpoint = bucket.endpoint();
    String host = (bucket.hostStyle() ? bucket.name() + "." : "") + endpoint.getHost();
    return spelling("no_proxy", variables)
        .flatMap(variables)
        .filter(list -> new NoProxy(list).matches(host, endpoint.getPort()))
        .isPresent();
  }

  private static Optional<String> spelling(
      String name, Function<String, Optional<String>> variables) {
    return Stream.of(name, name.toUpperCase(Locale.ROOT))
        .filter(spelled -> variables.apply(spelled).isPresent())
        .findFirst();
  }

  private static Optional<HttpProxy> parse(
      String name, Function<String, Optional<String>> variables) {
    return variables
        .apply(name)
        .map(URL::matcher)
        .filter(Matcher::matches)
        .map(url -> {
          boolean tls = "https".equalsIgnoreCase(url.group("scheme"));
          String port = Objects.requireNonNullElse(url.group("port"), tls ? "443" : "1080");
          return new HttpProxy(
              name,
              URI.create((tls ? "https://" : "http://") + url.group("host") + ":" + port),
              Optional.ofNullable(url.group("login")));
        })
        .filter(proxy -> proxy.address.getHost() != null);
  }

  /** Does not quote the value, which may hold a password. */
  private static KurveException unusable(String variable) {
    return new KurveException(
        ErrorCode.REFUSED,
        variable + " does not name an HTTP proxy",
        "write it as http://[USER:PASSWORD@]HOST:PORT, or add the S3 server to NO_PROXY");
  }

  void configure(ProxyConfiguration.Builder configuration) {
    configuration.useSystemPropertyValues(false).endpoint(address);
    login
        .map(text -> text.split(":", 2))
        .ifPresent(parts ->
            configuration
                .username(decode(parts[0]))
                .password(parts.length == 2 ? decode(parts[1]) : ""));
  }

  private static String decode(String text) {
    return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
  }

  /** Without the login. */
  @Override
  public String toString() {
    return "the proxy " + address + " from " + variable;
  }
}
