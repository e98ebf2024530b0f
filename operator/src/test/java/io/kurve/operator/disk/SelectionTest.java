package io.kurve.operator.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Kind;
import io.kurve.core.metadata.DiskAgent.Names;
import io.kurve.operator.api.ClusterSpec;
import io.kurve.operator.disk.Selection.Choice;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class SelectionTest {
  /** Of a solid disk of 8 GiB, and of a loop device that is like it. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {serial: S1}                           | Any | true  | false
          {serial: S}                            | Any | false | false
          {wwn: naa.5}                           | Any | true  | false
          {wwn: S1}                              | Any | false | false
          {byId: ata-A.B}                        | Any | true  | true
          {byId: "ata-*"}                        | Any | true  | true
          {byId: ata-}                           | Any | false | false
          {byId: ata-...}                        | Any | false | false
          {filter: {}}                           | Any | true  | false
          {filter: {}}                           | Ssd | true  | false
          {filter: {}}                           | Hdd | false | false
          {filter: {model: "ACME*"}}             | Any | true  | false
          {filter: {model: ACME}}                | Any | false | false
          {filter: {minSize: 8Gi, maxSize: 8Gi}} | Any | true  | false
          {filter: {minSize: 8193Mi}}            | Any | false | false
          {filter: {maxSize: 8191Mi}}            | Any | false | false
          """)
  void aClusterWantsWhatItsSelectorsSay(
      String device, String deviceClass, boolean disk, boolean loop) {
    ClusterSpec spec = spec(device, deviceClass);
    List<String> links = List.of("ata-A.B");

    assertThat(objection(spec, found(new Names("/dev/sdb", "S1", "naa.5", links, false))).isEmpty())
        .isEqualTo(disk);
    assertThat(objection(spec, found(new Names("/dev/loop1", "", "", links, true))).isEmpty())
        .isEqualTo(loop);
  }

  @ParameterizedTest
  @EnumSource(names = "LOCAL", mode = EnumSource.Mode.EXCLUDE)
  void whatIsNotKnownToBeALocalDiskIsTakenOnlyByItsExactName(Kind kind) {
    FoundDisk disk =
        found(
            new Names(
                "/dev/sdb", "S1", "naa.5", List.of("wwn-5"), false, kind, List.of("pci-7"), false));

    assertThat(objection(spec("{filter: {}}", "Any"), disk)).isPresent();
    for (String loose : List.of("{byId: 'wwn-*'}", "{byId: '*'}")) {
      assertThat(objection(spec(loose, "Any"), disk).orElseThrow())
          .contains("add {byId: \"wwn-5\"}");
    }
    for (String exact :
        List.of("{serial: S1}", "{wwn: naa.5}", "{byId: wwn-5}", "{byPath: pci-7}")) {
      assertThat(objection(spec(exact, "Any"), disk)).isEmpty();
    }
  }

  @Test
  void aDiskWithoutAnIdNeedsItsPathAndASubsystemsSerialNamesNoRemoteNamespace() {
    FoundDisk bare =
        found(new Names("/dev/vdb", "", "", List.of(), false, Kind.LOCAL, List.of("pci-7"), false));
    FoundDisk namespace =
        found(
            new Names(
                "/dev/nvme1n2",
                "S1",
                "eui.2",
                List.of("nvme-S1"),
                false,
                Kind.REMOTE,
                List.of(),
                true));

    assertThat(objection(spec("{filter: {}}", "Any"), bare).orElseThrow())
        .contains("{byPath: \"pci-7\"}");
    assertThat(objection(spec("{serial: S1}", "Any"), namespace).orElseThrow())
        .contains("{wwn: \"eui.2\"}");
  }

  /** Of a solid disk S1 on a node in rack a. An empty pool means that none takes the disk. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {filter: {}} | devices: [{filter: {}}]                          | devices: [{serial: S2}] | one     |
          {filter: {}} | devices: [{filter: {}}], deviceClass: Hdd        | devices: [{serial: S2}] | default |
          {filter: {}} | devices: [{filter: {}}], nodeSelector: {rack: b} | devices: [{serial: S2}] | default |
          {serial: S2} | devices: [{filter: {}}], nodeSelector: {rack: a} | devices: [{serial: S2}] | one     |
          {serial: S1} | devices: [{filter: {}}]                          | devices: [{filter: {}}] | default |
          {filter: {}} | devices: [{filter: {}}]                          | devices: [{serial: S1}] | two     |
          {filter: {}} | devices: [{filter: {}}]                          | devices: [{filter: {}}] |         | pools one and two
          {serial: S1} | devices: [{serial: S1}]                          | devices: [{serial: S2}] |         | pools default and one
          {filter: {}} | devices: [{serial: S1}], deviceClass: Hdd        | devices: [{serial: S2}] |         | deviceClass of pool one
          """)
  void theMostSpecificPoolGetsADiskAndATieGetsNone(
      String device, String one, String two, @Nullable String pool, @Nullable String why) {
    ClusterSpec spec =
        parse(
            "{pool: {deviceClass: Any}, chunkservers: {devices: [%s]}, pools: [{name: one, %s}, {name: two, deviceClass: Any, %s}]}"
                .formatted(
                    device, one.contains("deviceClass") ? one : "deviceClass: Any, " + one, two));
    FoundDisk disk = found(new Names("/dev/sdb", "S1", "naa.5", List.of("ata-S1"), false));

    switch (Selection.choose(spec, new Selection.OnNode(disk, Map.of("rack", "a")))) {
      case Choice.Selected selected -> assertThat(selected.pool()).isEqualTo(pool);
      case Choice.NotSelected refused -> assertThat(refused.why()).contains(why);
    }
  }

  private static Optional<String> objection(ClusterSpec spec, FoundDisk disk) {
    return Selection.choose(spec, new Selection.OnNode(disk, Map.of()))
            instanceof Choice.NotSelected(String why)
        ? Optional.of(why)
        : Optional.empty();
  }

  private static ClusterSpec parse(String yaml) {
    return new KubernetesSerialization().unmarshal("---\n" + yaml, ClusterSpec.class);
  }

  private static ClusterSpec spec(String devices, String deviceClass) {
    return parse(
        "{pool: {deviceClass: %s}, chunkservers: {devices: [%s]}}".formatted(deviceClass, devices));
  }

  private static FoundDisk found(Names names) {
    return new FoundDisk(names, 8L << 30, "ACME 100", false, Optional.empty(), Optional.empty());
  }
}
