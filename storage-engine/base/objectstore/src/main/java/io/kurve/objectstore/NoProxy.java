package io.kurve.objectstore;

import java.math.BigInteger;
import java.net.InetAddress;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The value of NO_PROXY: domains, addresses and CIDR ranges, or an asterisk for all hosts. */
record NoProxy(String list) {
  private static final Pattern SEPARATOR = Pattern.compile("[,\\s]+");
  private static final Pattern RANGE = Pattern.compile("(?<address>[^/]+)(?:/(?<bits>\\d{1,3}))?");

  /** Resolves no names. */
  boolean matches(String host, int port) {
    Optional<byte[]> address = literal(host);
    return SEPARATOR
        .splitAsStream(list)
        .anyMatch(entry ->
            entry.equals("*")
                || entry.equalsIgnoreCase(host + ":" + port)
                || address
                    .map(bytes -> isInRange(bytes, entry))
                    .orElseGet(() -> dotted(host).endsWith(dotted(entry))));
  }

  private static String dotted(String domain) {
    return "." + domain.toLowerCase(Locale.ROOT).replaceAll("^\\*?\\.|\\.$", "");
  }

  private static boolean isInRange(byte[] address, String entry) {
    Matcher range = RANGE.matcher(entry);
    if (!range.matches()) {
      return false;
    }
    String bits = range.group("bits");
    int freeBits = bits == null ? 0 : address.length * Byte.SIZE - Integer.parseInt(bits);
    return literal(range.group("address"))
        .filter(network -> network.length == address.length)
        .filter(network ->
            new BigInteger(1, network).xor(new BigInteger(1, address)).bitLength() <= freeBits)
        .isPresent();
  }

  private static Optional<byte[]> literal(String text) {
    try {
      return Optional.of(InetAddress.ofLiteral(text).getAddress());
    } catch (IllegalArgumentException isAName) {
      return Optional.empty();
    }
  }
}
