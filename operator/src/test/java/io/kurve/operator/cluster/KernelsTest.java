package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.operator.api.Reason;
import io.kurve.operator.kubernetes.Finding;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KernelsTest {

  @ParameterizedTest
  @CsvSource({
    "5.4.0-200-generic, false, OldKernel, attaching a volume needs Linux 5.8: a has 5.4.0-200-generic",
    "5.14.0-503.el9.x86_64, true, OldKernel, the write-back limit needs Linux 6.2",
    "6.2.0, true, AsWanted, no node",
    "6.12.1+, true, AsWanted, no node",
    "'', true, AsWanted, no node"
  })
  void aNodeIsNamedWithWhatItsKernelLacks(
      String version, boolean holds, Reason reason, String text) {
    Finding finding = Kernels.of(Map.of("a", version, "b", "7.0.0"));

    assertThat(finding.holds()).isEqualTo(holds);
    assertThat(finding.reason()).isEqualTo(reason);
    assertThat(finding.message()).startsWith(text).doesNotContain("b has");
  }
}
