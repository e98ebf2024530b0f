package io.kurve.testkit.disk;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Lets one test at a time use the machine's loop devices, across the modules that Maven tests in
 * parallel. The kernel reuses a released number at once, and some tests inspect or rebind a device
 * that they have released. The wait does not count towards a test's timeout.
 */
public final class LoopDeviceLock implements BeforeEachCallback, AfterEachCallback {
  /** Never deleted, because a waiting process would then lock a different file from the next. */
  private static final Path FILE =
      Path.of(System.getProperty("java.io.tmpdir"), "kurve-loop-tests.lock");

  private @Nullable FileChannel channel;

  @Override
  public void beforeEach(ExtensionContext context) throws IOException {
    channel = FileChannel.open(FILE, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    var _ = channel.lock();
  }

  @Override
  public void afterEach(ExtensionContext context) throws IOException {
    if (channel != null) {
      channel.close();
    }
  }
}
