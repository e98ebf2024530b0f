package io.kurve.objectstore;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Two users write to one folder. Needs root, in order to become them. */
@Tag("slow")
final class FolderAccessTest {
  private static final int JOBS = 65532;

  @ParameterizedTest
  @CsvSource({"65534, 65532, 2770", "65532, 65534, 2770", "65534, 65532, 2777", "65532, 0, 770"})
  void eachWriterCanUseWhatTheOtherHasCreated(
      int first, int second, String mode, @TempDir Path folder) throws Throwable {
    Files.setAttribute(folder, "unix:mode", 0755);
    Path root = Files.createDirectory(folder.resolve("r"));
    // As a share with root_squash is prepared: for root's substitute, and for the Jobs' group.
    Files.setAttribute(root, "unix:uid", 65534);
    Files.setAttribute(root, "unix:gid", JOBS);
    Files.setAttribute(root, "unix:mode", Integer.parseInt(mode, 8));
    // Loads the classes, which the other users may be unable to read.
    write(Files.createDirectories(folder.resolve("warm-up/r")).resolve(".."), "r/a/b");

    for (String key : List.of("r/a/b/c/1", "r/a/b/d/2")) {
      writeAs(first, folder, key);
      writeAs(second, folder, key + "x");
      writeAs(second, folder, key + "y/e/3");
      writeAs(first, folder, key + "y/e/f/4");
    }
  }

  /** The store's threads inherit the ids of the thread that starts them. */
  private static void writeAs(int user, Path folder, String key) throws Throwable {
    become(user);
    try {
      write(folder, key);
    } finally {
      become(0);
    }
  }

  private static void write(Path folder, String key) {
    try (FolderStore store = new FolderStore(folder, "r/")) {
      await(store.put(key, ByteBuffer.allocate(1)));
      List<String> keys = await(store.list("r/", "", 99));
      assertThat(keys).contains(key);
      keys.forEach(one -> assertThat(await(store.get(one, 0, 9)).remaining()).isOne());
    }
  }

  /** Changes this thread's ids for files, as an NFS server does for each request. */
  @SuppressWarnings("restricted")
  private static void become(int user) throws Throwable {
    Linker linker = Linker.nativeLinker();
    for (String call : List.of("setfsgid", "setfsuid")) {
      linker
          .downcallHandle(
              linker.defaultLookup().findOrThrow(call),
              FunctionDescriptor.ofVoid(ValueLayout.JAVA_INT))
          .invokeExact(user);
    }
  }
}
