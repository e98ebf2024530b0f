package io.kurve.dist.process;

import io.kurve.testkit.object.S3TestServer;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/** The same tests on MinIO. */
@Tag("long")
final class MinioFileSystemIT extends S3FileSystemIT {
  @Override
  S3TestServer startServer(Path home) throws Exception {
    return S3TestServer.startMinio(home);
  }
}
