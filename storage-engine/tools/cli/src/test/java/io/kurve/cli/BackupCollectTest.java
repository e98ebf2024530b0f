package io.kurve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command of an object store's daily Job. */
final class BackupCollectTest extends CommandLineFixture {
  @Test
  void theGarbageOfVolumesAndOfFileSystemsIsCollected(@TempDir Path folder) throws IOException {
    List<Path> tombstones =
        Stream.of("", "file-systems/metadata/", "file-systems/data/")
            .map(kind -> "kurve-backups/%scatalog/db/%032x.a.deleted".formatted(kind, 1))
            .map(folder::resolve)
            .toList();
    for (Path tombstone : tombstones) {
      Files.createDirectories(tombstone.resolveSibling(""));
      Files.createFile(tombstone);
    }

    assertThat(run("backup", "collect", "--folder=" + folder)).as(said()).isZero();

    assertThat(tombstones).noneMatch(Files::exists);
  }

  @Test
  void aSearchPrintsNoCursorUnlessItIsAskedFor(@TempDir Path folder) throws IOException {
    Files.createDirectory(folder.resolve("kurve-backups"));

    assertThat(run("backup", "claims", "--output=json", "--folder=" + folder)).isZero();

    assertThat(printed().strip()).isEqualTo("{\"claims\":[],\"warnings\":[],\"missing\":[]}");
  }
}
