package io.kurve.mds.keystore;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.security.MasterKeyName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** A store on an empty folder, whose calls run on the test's thread. */
abstract class KeyStoreFixture {
  static final MasterKeyName NAME = new MasterKeyName("prod");

  @TempDir Path folder = Path.of("/");
  FolderKeyStore store = new FolderKeyStore(Optional.empty(), Runnable::run);

  @BeforeEach
  void openStore() {
    store = new FolderKeyStore(Optional.of(folder), Runnable::run);
  }

  void write(String file, String text) throws IOException {
    Files.writeString(folder.resolve(file), text);
  }

  static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  /** The cause and remedy of a KEY_UNAVAILABLE. */
  static String refusal(CompletionStage<?> stage) {
    KurveException failure = (KurveException) stage.toCompletableFuture().exceptionNow();
    assertThat(failure.code()).isEqualTo(ErrorCode.KEY_UNAVAILABLE);
    return failure.oneLine();
  }
}
