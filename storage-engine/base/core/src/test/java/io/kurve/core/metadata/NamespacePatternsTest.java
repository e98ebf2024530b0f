package io.kurve.core.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NamespacePatternsTest {
  @ParameterizedTest
  @CsvSource({
    "*,shop,true",
    "shop,shop,true",
    "shop,shop-2,false",
    "team-*,team-a,true",
    "team-*,my-team-a,false",
    "*-prod,a-b-prod,true",
    "db?,db1,true",
    "db?,db12,false",
    "db[1-3],db2,true",
    "db[!1-3],db2,false"
  })
  void aPatternMatchesTheWholeName(String pattern, String namespace, boolean matches) {
    NamespacePatterns patterns = new NamespacePatterns(List.of(pattern));

    assertThat(patterns.matches(namespace)).isEqualTo(matches);
    assertThat(patterns.problem("the list")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "team-.*", "a,b", "!kube-*", "Shop", "db[", "db[z-a]"})
  void anInvalidEntryIsNamedAndTheOthersStillMatch(String entry) {
    NamespacePatterns patterns = new NamespacePatterns(List.of(entry, "shop"));

    assertThat(patterns.matches("shop")).isTrue();
    assertThat(patterns.problem("the list").orElseThrow().text()).startsWith("'" + entry + "'");
  }
}
