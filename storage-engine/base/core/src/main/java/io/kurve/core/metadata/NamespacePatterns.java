package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;

/** A list of namespaces: names, or patterns as in a shell. An invalid entry matches nothing. */
public final class NamespacePatterns {
  /** Excludes what no namespace can have, such as the dot of a regular expression. */
  private static final Pattern CHARACTERS = Pattern.compile("([-a-z0-9*?]|\\[!?[-a-z0-9]+]){1,63}");

  private final List<PathMatcher> matchers = new ArrayList<>();
  private final List<String> invalid = new ArrayList<>();

  /**
   * @param entries null for all namespaces
   */
  public NamespacePatterns(@Nullable List<String> entries) {
    for (String entry : Objects.requireNonNullElse(entries, List.of("*"))) {
      compile(entry).ifPresentOrElse(matchers::add, () -> invalid.add(entry));
    }
  }

  private static Optional<PathMatcher> compile(String entry) {
    try {
      return Optional.of(entry)
          .filter(CHARACTERS.asMatchPredicate())
          .map(glob -> FileSystems.getDefault().getPathMatcher("glob:" + glob));
    } catch (PatternSyntaxException _) {
      return Optional.empty();
    }
  }

  public boolean matches(String namespace) {
    return matchers.stream().anyMatch(matcher -> matcher.matches(Path.of(namespace)));
  }

  /**
   * Names the first invalid entry.
   *
   * @param field where the user has written the list
   */
  public Optional<KurveException> problem(String field) {
    return invalid.stream()
        .findFirst()
        .map(entry ->
            new KurveException(
                ErrorCode.INVALID_ARGUMENT,
                "'%s' in %s can match no namespace".formatted(entry, field),
                "use a name, or a pattern with *, ? and [a-z]"));
  }
}
