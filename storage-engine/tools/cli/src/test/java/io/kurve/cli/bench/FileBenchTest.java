package io.kurve.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FileBenchTest {
  private static final FileBench.Plan PLAN = new FileBench.Plan(10, 150, 20, 2, false);

  @Test
  void everyStepIsMeasuredAndOnlyOtherFilesRemain(@TempDir Path folder) throws Exception {
    Path kept = Files.writeString(folder.resolve("file-0"), "kept");

    FileBench.Figures figures = FileBench.run(folder, PLAN, _ -> {});

    assertThat(
            List.of(
                figures.createsPerS(),
                figures.statsPerS(),
                figures.deletesPerS(),
                figures.smallFilesPerS(),
                figures.listedNamesPerS(),
                figures.sequentialWriteBytesPerS(),
                figures.sequentialReadBytesPerS()))
        .allMatch(rate -> rate > 0 && Double.isFinite(rate));
    assertThat(folder.toFile().list()).containsExactly("file-0");
    assertThat(kept).hasContent("kept");
  }

  @Test
  void aFailedRunLeavesNothing(@TempDir Path folder) {
    Consumer<String> failing =
        step -> {
          if (step.startsWith("a file of")) {
            throw new UncheckedIOException(new NoSuchFileException("large"));
          }
        };
    assertThatThrownBy(() -> FileBench.run(folder, PLAN, failing))
        .isInstanceOf(NoSuchFileException.class);
    assertThat(folder).isEmptyDirectory();
  }
}
