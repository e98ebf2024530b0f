package io.kurve.operator.platform;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kurve.core.Release;
import io.kurve.operator.Helm;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A null {@code imageRepository} stands for the reused values of chart 0.1.0. */
class ImageHelmTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          logging.level=info                       | kurve:VERSION
          imageRepository=r:5000/kurve             | r:5000/kurve:VERSION
          image=kurve:0.1.0                        | kurve:0.1.0
          image=kurve:0.1.0,imageRepository=null   | kurve:VERSION
          image=r/kurve:0.1.0,imageRepository=null | r/kurve:0.1.0
          """)
  void theImageFollowsTheChartUnlessTheUserNamesOne(String values, String image) throws Exception {
    String expected = image.replace("VERSION", Release.VERSION);

    List<JsonNode> objects = Helm.render(values);

    assertThat(objects.stream().flatMap(object -> object.findValuesAsText("image").stream()))
        .filteredOn(name -> !name.contains("sig-storage"))
        .containsOnly(expected);
    assertThat(Helm.find(objects, "Deployment", "kurve-operator").findPath("args"))
        .map(JsonNode::asText)
        .contains(expected);
  }
}
