package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kurve.testkit.object.S3TestServer;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The same tests on MinIO, and those that need its policies and versioning. */
@Tag("long")
final class MinioBackupIT extends BackupIT {
  @Override
  S3TestServer startServer(Path home) throws Exception {
    return S3TestServer.startMinio(home);
  }

  @Test
  void limitedKeysOnAVersionedBucketRestoreButPruneNothing() throws Exception {
    url = server.createBucket("locked") + "/backups";
    server.mc("", "version", "enable", "test/locked");
    String allow =
        """
        {"Effect":"Allow","Action":["s3:ListBucket","s3:GetObject"%s],"Resource":["arn:aws:s3:::locked*"]}
        """;
    variables.putAll(server.addUser("writer", allow.formatted(",\"s3:PutObject\"")));
    backUpTwice();

    assertFails(8, "s3:DeleteObject", PRUNE);

    run("backup", "verify", "demo@old").ok();
    variables.putAll(server.addUser("reader", allow.formatted("")));
    assertRestoresContent("demo@old");
    variables.putAll(S3TestServer.KEYS);
    variables.put("AWS_USE_DUALSTACK_ENDPOINT", "true");
    Shell.Result pruned = run(PRUNE).ok();
    assertThat(pruned.out()).contains("demo@old");
    assertThat(pruned.err()).contains("has versioning", "NoncurrentVersionExpiration");
  }
}
