package io.kurve.dist.process;

import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The public API of the embedded client, read from the jars of a build. */
final class ClientApi {
  private static final List<String> ENTRY_POINTS =
      List.of(
          "io.kurve.client.cluster.KurveClient",
          "io.kurve.client.BlockVolume",
          "io.kurve.protocol.control.MdsClient");

  private static final Pattern KURVE_TYPE = Pattern.compile("io\\.kurve\\.[\\w.$]+");

  private ClientApi() {}

  /**
   * One line for each public member and supertype of the entry points, and of every Kurve type that
   * such a line mentions.
   *
   * @param root of a built source tree
   */
  static Set<String> of(Path root) throws IOException, ClassNotFoundException {
    Set<String> api = new TreeSet<>();
    Set<String> seen = new TreeSet<>(ENTRY_POINTS);
    Deque<String> pending = new ArrayDeque<>(ENTRY_POINTS);
    try (URLClassLoader jars =
        new URLClassLoader(jars(root), ClassLoader.getPlatformClassLoader())) {
      while (!pending.isEmpty()) {
        Class<?> type = jars.loadClass(pending.remove());
        for (String member : members(type)) {
          api.add(type.getName() + ": " + member);
          KURVE_TYPE
              .matcher(member)
              .results()
              .map(MatchResult::group)
              .filter(seen::add)
              .forEach(pending::add);
        }
      }
    }
    return api;
  }

  private static URL[] jars(Path root) throws IOException {
    List<URL> urls = new ArrayList<>();
    try (Stream<Path> jars = Files.list(root.resolve("dist/target/kurve/lib"))) {
      for (Path jar : jars.toList()) {
        urls.add(jar.toUri().toURL());
      }
    }
    return urls.toArray(URL[]::new);
  }

  /** Inherited members count, so a method may move into a supertype. */
  private static List<String> members(Class<?> type) {
    List<String> members = new ArrayList<>();
    if (!isPublic(type)) {
      return members;
    }
    members.add(type.isInterface() ? "interface" : "class");
    supertypes(type)
        .filter(ClientApi::isPublic)
        .forEach(parent -> members.add("is a " + parent.getName()));
    for (Class<?> nested : type.getClasses()) {
      members.add("contains " + nested.getName());
    }
    if (type.isSealed()) {
      Stream.of(type.getPermittedSubclasses())
          .filter(ClientApi::isPublic)
          .forEach(child -> members.add("permits " + child.getName()));
    }
    for (Field field : type.getFields()) {
      members.add(declaration(field, field.getGenericType()));
    }
    for (Constructor<?> constructor : type.getConstructors()) {
      members.add("new" + parameters(constructor));
    }
    for (Method method : type.getMethods()) {
      members.add(declaration(method, method.getGenericReturnType()) + parameters(method));
    }
    return members;
  }

  private static boolean isPublic(Class<?> type) {
    return Modifier.isPublic(type.getModifiers());
  }

  private static Stream<Class<?>> supertypes(Class<?> type) {
    return Stream.<Class<?>>concat(
            Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
        .flatMap(parent -> Stream.concat(Stream.of(parent), supertypes(parent)));
  }

  private static String declaration(Member member, Type type) {
    String prefix = Modifier.isStatic(member.getModifiers()) ? "static " : "";
    return prefix + type.getTypeName() + " " + member.getName();
  }

  private static String parameters(Executable executable) {
    String exceptions = names(executable.getGenericExceptionTypes());
    return "("
        + names(executable.getGenericParameterTypes())
        + ")"
        + (exceptions.isEmpty() ? "" : " throws " + exceptions);
  }

  private static String names(Type[] types) {
    return Stream.of(types).map(Type::getTypeName).collect(Collectors.joining(", "));
  }
}
