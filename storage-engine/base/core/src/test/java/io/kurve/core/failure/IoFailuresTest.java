package io.kurve.core.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import org.junit.jupiter.api.Test;

final class IoFailuresTest {
  @Test
  void aLineHasTheCauseAndNoClassName() {
    assertThat(IoFailures.oneLine(new NoSuchFileException("d1")))
        .isEqualTo("d1 does not exist — check the path");
    assertThat(IoFailures.oneLine(new AccessDeniedException("d1")))
        .startsWith("no permission for d1 — ");
    assertThat(IoFailures.oneLine(new NotDirectoryException("d1"))).isEqualTo("not directory: d1");
    assertThat(IoFailures.oneLine(new IOException("broken"))).isEqualTo("broken");
  }
}
