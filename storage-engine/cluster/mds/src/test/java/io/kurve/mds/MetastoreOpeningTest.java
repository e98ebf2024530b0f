package io.kurve.mds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MetastoreOpeningTest {
  @ParameterizedTest
  @ValueSource(strings = {"user=kurve\npassword=", "user=\npassword=secret", "user=kurve", ""})
  void aLoginFileWithoutBothValuesIsRefused(String content, @TempDir Path folder)
      throws IOException {
    Path file = Files.writeString(folder.resolve("login"), content);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));

    assertThatThrownBy(() -> MetastoreOpening.login(Optional.of(file)))
        .isInstanceOf(KurveException.class)
        .hasMessageContaining(file + " does not have the two lines");
  }

  @Test
  @Tag("long")
  void callsThatTimeOutUseUpNoTries(@TempDir Path folder) {
    MetastoreOpening opening =
        new MetastoreOpening(
            new MdsArguments.Metastore.Embedded(folder),
            new ClusterId(new UUID(1, 2)),
            Duration.ofMinutes(2));
    KurveException down = new KurveException(ErrorCode.UNAVAILABLE, "etcd does not answer", "");
    AtomicInteger calls = new AtomicInteger();

    assertThatThrownBy(() ->
            opening.patiently(() ->
                calls.incrementAndGet() > 2
                    ? CompletableFuture.failedStage(down)
                    : CompletableFuture.supplyAsync(
                        () -> {
                          throw down;
                        },
                        CompletableFuture.delayedExecutor(1600, TimeUnit.MILLISECONDS))))
        .isSameAs(down);

    assertThat(calls).as("two slow calls, and the usual ten").hasValue(12);
  }
}
