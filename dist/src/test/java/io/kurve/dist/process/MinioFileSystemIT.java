package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.testkit.object.S3TestServer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The same tests on MinIO. */
@Tag("long")
final class MinioFileSystemIT extends S3FileSystemIT {
  @Override
  S3TestServer startServer(Path home) throws Exception {
    return S3TestServer.startMinio(home);
  }

  @Test
  void aVersionedBucketGivesANoticeWithTheRule() throws Exception {
    String url = server.createBucket("versions");
    server.mc("", "version", "enable", "test/versions");

    assertThat(playground.kurve("fs", "create", "kept", "--size", "16MiB", "--s3", url).ok().err())
        .contains("has versioning", "NoncurrentVersionExpiration");

    for (String command : List.of("fs info kept", "cluster status")) {
      Deadline.await(
          command + " has the notice",
          () ->
              playground
                  .json(command.split(" ", -1))
                  .findValuesAsText("code")
                  .contains("BUCKET_VERSIONED"));
    }
    playground.json("fs", "delete", "kept");
  }
}
