package io.kurve.core.object;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A failed call to S3, read back from its message. Such messages travel as text: in a metaserver's
 * report, in a claim's event, and in a backup Job's result.
 *
 * @param url as {@link Bucket#url} writes it
 */
public record BucketFault(Kind kind, String url) {
  private static final Pattern MESSAGE =
      Pattern.compile(
          "S3 at (?<url>https?://\\S+): [A-Z]+ \\S* (?:failed: |was answered with (?<status>\\d{3}) ?(?<code>\\w*))");

  public enum Kind {
    /** The server does not answer, or fails. */
    UNAVAILABLE,
    /** The server does not accept the keys. */
    DENIED
  }

  /** Empty for other failures, such as a missing bucket. */
  public static Optional<BucketFault> in(String message) {
    Matcher found = MESSAGE.matcher(message);
    if (!found.find()) {
      return Optional.empty();
    }
    String status = found.group("status");
    if (status == null || status.startsWith("5")) {
      return Optional.of(new BucketFault(Kind.UNAVAILABLE, found.group("url")));
    }
    boolean denied =
        switch (found.group("code")) {
          case "ExpiredToken", "InvalidToken" -> true;
          case "InvalidObjectState", "RequestTimeTooSkewed" -> false;
          default -> status.equals("401") || status.equals("403");
        };
    return denied
        ? Optional.of(new BucketFault(Kind.DENIED, found.group("url")))
        : Optional.empty();
  }
}
