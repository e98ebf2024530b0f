package io.kurve.dist.process;

import java.io.IOException;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.ArgumentsProvider;
import org.junit.jupiter.params.provider.ArgumentsSource;
import org.junit.jupiter.params.support.ParameterDeclarations;

/**
 * Runs a test with each {@linkplain Release#chosen chosen release} in a range, which may be none.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ParameterizedTest(allowZeroInvocations = true)
@ArgumentsSource(ForEachRelease.ReleasesInRange.class)
@interface ForEachRelease {
  /** The commit of the first release that the test applies to. */
  String since() default Release.FIRST;

  /** The commit of the first release that the test no longer applies to, if there is one. */
  String before() default "";

  final class ReleasesInRange implements ArgumentsProvider {
    @Override
    public Stream<Arguments> provideArguments(
        ParameterDeclarations parameters, ExtensionContext context) throws IOException {
      ForEachRelease range =
          Objects.requireNonNull(
              context.getRequiredTestMethod().getAnnotation(ForEachRelease.class));
      List<Arguments> arguments = new ArrayList<>();
      for (Release release : Release.chosen()) {
        if (!release.isBefore(range.since())
            && (range.before().isEmpty() || release.isBefore(range.before()))) {
          arguments.add(Arguments.of(release));
        }
      }
      return arguments.stream();
    }
  }
}
