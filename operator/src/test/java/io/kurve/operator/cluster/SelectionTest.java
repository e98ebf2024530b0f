package io.kurve.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kurve.core.metadata.DiskAgent.FoundDisk;
import io.kurve.core.metadata.DiskAgent.Names;
import io.kurve.operator.api.ClusterSpec;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
    ClusterSpec spec =
        new KubernetesSerialization()
            .unmarshal(
                "---\n{pool: {deviceClass: %s}, chunkservers: {devices: [%s]}}"
                    .formatted(deviceClass, device),
                ClusterSpec.class);
    List<String> links = List.of("ata-A.B");

    assertThat(Selection.wants(spec, found(new Names("/dev/sdb", "S1", "naa.5", links, false))))
        .isEqualTo(disk);
    assertThat(Selection.wants(spec, found(new Names("/dev/loop1", "", "", links, true))))
        .isEqualTo(loop);
  }

  private static FoundDisk found(Names names) {
    return new FoundDisk(names, 8L << 30, "ACME 100", false, Optional.empty(), Optional.empty());
  }
}
