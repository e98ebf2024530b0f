package io.kurve.operator.platform;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Which pods get the variables that users set. */
final class EnvironmentHelmTest {

@Test
void aWorkloadsVariableOverridesTheCommonOne() throws Exception {
Installation installation = new Installation("env[0].name=KURVE_JAVA_FLAGS,env[0].value=-Xmx300m,operator.env[0].name=KURVE_JAVA_FLAGS,operator.env[0].value=-Xmx1g");

assertThat(values(installation, "KURVE_JAVA_FLAGS")).containsExactly("csi-controller -Xmx300m", "csi-node -Xmx300m", "operator -Xmx1g", "test -Xmx300m");
assertThat(values(installation, "KURVE_TELEMETRY_FILES")).contains("csi-node /etc/kurve-telemetry/defaults");
}

@Test
void theValuesOfAnOlderChartHaveNoVariables() throws Exception {
assertThat(values(new Installation("env=null,operator.env=null"), "KURVE_JAVA_FLAGS")).isEmpty();
}

/** Each as "ROLE VALUE". */
private static List<String> values(Installation installation, String name) {
return installation.pods().entrySet().stream()
.flatMap(pod -> pod.getValue().getSpec().getContainers().stream().flatMap(container -> container.getEnv().stream())
.filter(variable -> variable.getName().equals(name))
.map(variable -> pod.getKey() + " " + variable.getValue()))
.toList();
}
}
