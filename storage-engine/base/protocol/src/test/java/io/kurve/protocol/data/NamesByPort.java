package io.kurve.protocol.data;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.stream.Stream;

/**
 * Looks some names up at a test's own name server: a port of this machine, whose silence ends when
 * it hangs up. They all stand for this machine; all other names are looked up as ever.
 */
public final class NamesByPort extends InetAddressResolverProvider {
  private static final String PREFIX = "asked-at-";
  private static final String SUFFIX = ".test";

  static String name(int port) {
    return PREFIX + port + SUFFIX;
  }

  @Override
  public String name() {
    return "names by port";
  }

  @Override
  public InetAddressResolver get(Configuration configuration) {
    InetAddressResolver usual = configuration.builtinResolver();
    return new InetAddressResolver() {
      @Override
      public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
          throws UnknownHostException {
        if (!host.startsWith(PREFIX)) {
          return usual.lookupByName(host, policy);
        }
        awaitHangUp(
            Integer.parseInt(host.substring(PREFIX.length(), host.length() - SUFFIX.length())));
        return Stream.of(InetAddress.getLoopbackAddress());
      }

      @Override
      public String lookupByAddress(byte[] address) throws UnknownHostException {
        return usual.lookupByAddress(address);
      }
    };
  }

  private static void awaitHangUp(int port) throws UnknownHostException {
    try (Socket asked = new Socket(InetAddress.getLoopbackAddress(), port)) {
      asked.getInputStream().transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      throw new UnknownHostException("no answer from port " + port + ": " + e);
    }
  }
}
