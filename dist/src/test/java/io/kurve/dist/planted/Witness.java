package io.kurve.dist.planted;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import io.kurve.dist.SourceTree;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/**
 * One test of a room, as the build has compiled it there. It runs in this process, on classes of
 * Kurve that are loaded anew for each run; libraries are shared.
 *
 * @param type its path below the module's package
 */
record Witness(String room, String type, String method) {
  Path source() {
    return folder().resolve("src/test/java/io/kurve", room, type + ".java");
  }

  /**
   * @param planted folders of classes that stand before the right ones
   */
  List<Throwable> failures(Path... planted) throws IOException, ClassNotFoundException {
    try (URLClassLoader loader = new URLClassLoader(classPath(planted), new LibrariesOnly())) {
      Class<?> tests = loader.loadClass("io.kurve." + room + "." + type.replace('/', '.'));
      Method test =
          Stream.of(tests.getDeclaredMethods())
              .filter(found -> found.getName().equals(method))
              .findFirst()
              .orElseThrow(() -> new AssertionError(tests + " has no " + method));
      SummaryGeneratingListener listener = new SummaryGeneratingListener();
      LauncherFactory.create()
          .execute(
              LauncherDiscoveryRequestBuilder.request()
                  .selectors(selectMethod(tests, test))
                  .filters(EngineFilter.includeEngines("junit-jupiter"))
                  .build(),
              listener);
      TestExecutionSummary summary = listener.getSummary();
      assertThat(summary.getTestsSucceededCount() + summary.getTotalFailureCount())
          .as("runs of %s", method)
          .isPositive();
      return summary.getFailures().stream()
          .map(TestExecutionSummary.Failure::getException)
          .toList();
    }
  }

  private URL[] classPath(Path... planted) throws IOException {
    List<Path> paths = new ArrayList<>(List.of(planted));
    paths.add(folder().resolve("target/test-classes"));
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
      paths.add(Path.of(entry));
    }
    List<URL> urls = new ArrayList<>();
    for (Path path : paths) {
      urls.add(path.toUri().toURL());
    }
    return urls.toArray(URL[]::new);
  }

  private Path folder() {
    return SourceTree.moduleOf(room);
  }

  private static final class LibrariesOnly extends ClassLoader {
    LibrariesOnly() {
      super(Witness.class.getClassLoader());
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (name.startsWith("io.kurve.")) {
        throw new ClassNotFoundException(name);
      }
      return super.loadClass(name, resolve);
    }
  }
}
