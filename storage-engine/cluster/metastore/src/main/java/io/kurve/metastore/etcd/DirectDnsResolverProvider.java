package io.kurve.metastore.etcd;

import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.kurve.core.metadata.HostAndPort;
import java.net.URI;
import java.net.URISyntaxException;
import org.jspecify.annotations.Nullable;

/**
 * gRPC's DNS resolver without proxy detection, under a URI scheme of its own. gRPC finds this class
 * through {@code META-INF/services}.
 *
 * <p>jetcd's resolver blocks the calling thread and returns only the first address of a name.
 * gRPC's resolver does neither, but it obeys the JVM's proxy settings, and jetcd does not expose
 * the channel option that turns them off.
 */
public final class DirectDnsResolverProvider extends NameResolverProvider {
  private static final String SCHEME = "kurve-dns";

  /** Called by the service loader. */
  public DirectDnsResolverProvider() {}

  /** The gRPC target of a member. The member's host is also the name that TLS verifies. */
  static String target(HostAndPort member) {
    try {
      // URI adds the brackets of an IPv6 address, and escapes them in the path.
      URI address = new URI(null, null, member.host(), member.port(), null, null, null);
      return new URI(SCHEME, "", "/" + address.getAuthority(), null).toString();
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException("'" + member + "' is not a valid etcd address", e);
    }
  }

  @Override
  public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
    if (!SCHEME.equals(target.getScheme())) {
      return null;
    }
    return NameResolverRegistry.getDefaultRegistry()
        .asFactory()
        .newNameResolver(
            URI.create("dns://" + target.getRawPath()),
            args.toBuilder().setProxyDetector(_ -> null).build());
  }

  @Override
  public String getDefaultScheme() {
    return SCHEME;
  }

  @Override
  protected boolean isAvailable() {
    return true;
  }

  /** The lowest priority, so that this scheme never becomes the default of other channels. */
  @Override
  protected int priority() {
    return 0;
  }
}
