package io.kurve.cli.dashboard;

import java.net.URI;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Whether a request is addressed to loopback by name. A foreign site whose name resolves to
 * 127.0.0.1 (DNS rebinding) could otherwise read the page through the user's browser. Any port is
 * accepted, because a port-forward changes it.
 */
final class LoopbackHost {
  private static final Pattern AUTHORITY =
      Pattern.compile("(?i)(localhost|127\\.0\\.0\\.1|\\[::1])(:[0-9]{1,5})?");

  private LoopbackHost() {}

  /**
   * @param target of the request line, which may name a host too
   */
  static boolean isNamed(List<String> hostHeaders, URI target) {
    return hostHeaders.size() == 1
        && AUTHORITY.matcher(hostHeaders.getFirst()).matches()
        && (target.getRawAuthority() == null
            || AUTHORITY.matcher(target.getRawAuthority()).matches());
  }
}
