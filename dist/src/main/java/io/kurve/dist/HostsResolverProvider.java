package io.kurve.dist;

import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;

/**
 * Installs the {@link HostsResolver} for the whole process, libraries included. The JDK finds this
 * class through {@code META-INF/services}. An embedded client does not have this module.
 */
public final class HostsResolverProvider extends InetAddressResolverProvider {

  /** Called by the service loader. */
  public HostsResolverProvider() {}

  @Override
  public InetAddressResolver get(Configuration configuration) {
    return HostsResolver.of(System.getenv(), configuration.builtinResolver());
  }

  @Override
  public String name() {
    return "kurve-hosts";
  }
}
