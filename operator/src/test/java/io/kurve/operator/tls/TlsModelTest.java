package io.kurve.operator.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.security.TlsMode;
import io.kurve.core.security.TlsState;
import io.kurve.operator.api.TlsSpec.Mode;
import io.kurve.pki.CertificateAuthority;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The model itself asserts that no connection ever fails. */
class TlsModelTest {

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void ruleS4SwitchingBothWaysRefusesNoProcess(long seed) {
    TlsModel model = new TlsModel(seed);

    model.wanted = Mode.Required;
    model.settle();
    assertThat(model.states()).hasSize(4).map(TlsState::mode).containsOnly(TlsMode.REQUIRED);

    model.wanted = Mode.Disabled;
    model.settle();
    assertThat(model.states()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void ruleS5ALostCaIsReplacedWithoutRefusingAProcess(long seed) {
    TlsModel model = new TlsModel(seed);
    model.wanted = Mode.Required;
    model.settle();

    model.loseRecord();
    model.signer = CertificateAuthority.create("second", model.now);
    model.settle();

    assertThat(model.states())
        .hasSize(4)
        .allSatisfy(state -> {
          assertThat(state.mode()).isEqualTo(TlsMode.REQUIRED);
          assertThat(state.authorities()).containsExactly(model.signer.facts().fingerprint());
        });
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  @Tag("long")
  void ruleS4TheModeAndTheCaCanChangeAtAnyStep(long seed) {
    TlsModel model = new TlsModel(seed);
    Random random = new Random(seed);

    for (int change = 0; change < 12; change++) {
      model.wanted = Mode.values()[random.nextInt(Mode.values().length)];
      if (random.nextInt(4) == 0) {
        model.signer = CertificateAuthority.create("next", model.now);
      }
      for (int ticks = random.nextInt(60); ticks > 0; ticks--) {
        model.tick();
      }
    }
    model.wanted = Mode.Optional;
    model.settle();

    assertThat(model.states()).map(TlsState::mode).containsOnly(TlsMode.OPTIONAL);
  }
}
