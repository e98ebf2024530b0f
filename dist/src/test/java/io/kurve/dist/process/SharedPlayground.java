package io.kurve.dist.process;

import io.kurve.testkit.object.S3TestServer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Gives several test classes the same {@link TestPlayground}. The playground is made on first use.
 * A machine can have only one playground with devices, so it is removed when a class asks for the
 * other kind, or when the test run ends.
 *
 * <ul>
 *   <li>Classes of {@link #SECURED_ORDER} get two hosts and required TLS. They leave all servers
 *       running.
 *   <li>The others get one host, and a demo volume of 512 MiB. They must expect to find servers
 *       stopped.
 * </ul>
 */
final class SharedPlayground implements ParameterResolver {
  /** The {@code @Order} of most classes that use this extension: after all other classes. */
  static final int ORDER = Integer.MAX_VALUE - 1;

  /** The {@code @Order} of the classes that use the playground with TLS. */
  static final int SECURED_ORDER = ORDER - 1;

  /** The {@code @Order} of the one class that may resize or destroy the playground. */
  static final int LAST = ORDER + 1;

  private static final String[] PLAIN = {"--size", "512MiB", "--disk-size", "2GiB"};
  private static final String[] SECURED = {
    "--size", "16MiB", "--disk-size", "2GiB", "--hosts", "2", "--tls", "required"
  };

  private record Resource(Path folder, TestPlayground playground) implements AutoCloseable {
    @Override
    public void close() throws Exception {
      playground.close();
      Shell.run("rm", "-r", "--one-file-system", folder.toString()).ok();
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == TestPlayground.class;
  }

  @Override
  public TestPlayground resolveParameter(ParameterContext parameter, ExtensionContext context) {
    boolean secured =
        context.getRequiredTestClass().getAnnotation(Order.class).value() == SECURED_ORDER;
    ExtensionContext.Store store =
        context.getRoot().getStore(Namespace.create(SharedPlayground.class));
    try {
      Resource other = store.remove(!secured, Resource.class);
      if (other != null) {
        other.close();
      }
      Resource resource = store.get(secured, Resource.class);
      if (resource == null) {
        Path folder = Files.createTempDirectory("kurve-shared");
        resource =
            new Resource(
                folder,
                TestPlayground.upWithVariables(
                    folder, S3TestServer.KEYS, secured ? SECURED : PLAIN));
        store.put(secured, resource);
      }
      return resource.playground();
    } catch (Exception e) {
      throw new ParameterResolutionException("the shared playground did not start", e);
    }
  }
}
