package io.kurve.core.object;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where objects are stored. Never holds keys.
 *
 * @param endpoint the scheme, host and port of the S3 server
 * @param prefix of all keys: empty, or ending in a slash
 * @param region empty to take the region from the environment
 * @param hostStyle whether requests name the bucket in the host name instead of the path
 */
public record Bucket(
    URI endpoint, String name, String prefix, Optional<String> region, boolean hostStyle) {
  private static final int MAX_URL_CHARACTERS = 700;
  private static final Pattern PATH =
      Pattern.compile(
          "/(?<name>[A-Za-z0-9][\\w.-]*)(?<prefix>(?:/(?!\\.\\.?(?:/|$))[\\w.=-]+)*)/?");
  private static final Pattern REGION = Pattern.compile("region=([\\w-]+)");

  /**
   * Reads {@code http[s]://HOST[:PORT]/BUCKET[/PREFIX][?region=REGION&style=path|host]}.
   *
   * @throws KurveException INVALID_ARGUMENT
   */
  public static Bucket parse(String url) {
    if (url.contains("@")) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "an S3 URL must not contain keys",
          "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY for the servers instead");
    }
    if (url.length() > MAX_URL_CHARACTERS) {
      throw invalid("is longer than " + MAX_URL_CHARACTERS + " characters");
    }
    if (url.strip().matches("(?i)(s3a?://|arn:).*")) {
      throw invalid("names no server; for Amazon S3, HOST is s3.REGION.amazonaws.com");
    }
    URI parsed;
    try {
      parsed = new URI(url.strip());
    } catch (URISyntaxException malformed) {
      throw invalid("is malformed (" + malformed.getReason() + ")");
    }
    String scheme = String.valueOf(parsed.getScheme()).toLowerCase(Locale.ROOT);
    if (parsed.getHost() == null && parsed.getRawAuthority() != null) {
      throw invalid(
          "has an invalid host name or port; a host name has only letters, digits, dots and hyphens");
    }
    if (!List.of("http", "https").contains(scheme) || parsed.getHost() == null) {
      throw invalid("does not start with http:// or https:// and a host name");
    }
    if (parsed.getPort() == 0 || parsed.getPort() > 0xFFFF) {
      throw invalid("has a port outside 1 to 65535");
    }
    if (parsed.getRawPath().matches("/?")) {
      throw invalid(
          "has no bucket in its path; if the host name starts with the bucket, move that part to the path");
    }
    Matcher path = PATH.matcher(parsed.getRawPath());
    if (!path.matches() || parsed.getRawFragment() != null) {
      throw invalid(
          "has an empty or relative folder, or characters other than letters, digits and ._=- in its path");
    }
    String prefix = path.group("prefix");
    Optional<String> region = Optional.empty();
    boolean hostStyle = false;
    String query = parsed.getRawQuery();
    for (String option : query == null ? new String[0] : query.split("&", -1)) {
      Matcher named = REGION.matcher(option);
      if (named.matches()) {
        region = Optional.of(named.group(1));
      } else if (option.equals("style=host") || option.equals("style=path")) {
        hostStyle = option.equals("style=host");
      } else {
        throw invalid(
            "has an unknown option; the options are region=REGION and style=path or style=host");
      }
    }
    return new Bucket(
        URI.create(scheme + "://" + parsed.getRawAuthority()),
        path.group("name"),
        prefix.isEmpty() ? "" : prefix.substring(1) + "/",
        region,
        hostStyle);
  }

  /** The form that {@link #parse} reads. */
  public String url() {
    List<String> options = new ArrayList<>();
    region.ifPresent(named -> options.add("region=" + named));
    if (hostStyle) {
      options.add("style=host");
    }
    return endpoint
        + "/"
        + name
        + (prefix.isEmpty() ? "" : "/" + prefix.substring(0, prefix.length() - 1))
        + (options.isEmpty() ? "" : "?" + String.join("&", options));
  }

  /** Whether the other is this bucket of this server, with this prefix or one below it. */
  public boolean covers(Bucket other) {
    return withPort(endpoint).equals(withPort(other.endpoint))
        && name.equals(other.name)
        && other.prefix.startsWith(prefix);
  }

  private static URI withPort(URI endpoint) {
    return endpoint.getPort() > 0
        ? endpoint
        : URI.create(endpoint + (endpoint.getScheme().equals("https") ? ":443" : ":80"));
  }

  @Override
  public String toString() {
    return url();
  }

  /** Does not quote the URL, in case somebody has put a secret into it. */
  private static KurveException invalid(String cause) {
    return new KurveException(
        ErrorCode.INVALID_ARGUMENT,
        "the S3 URL " + cause,
        "write it as https://HOST[:PORT]/BUCKET[/PREFIX][?region=REGION&style=host]");
  }
}
