package io.kurve.blockdev.mount;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Uses a folder as a pod with {@code hostUsers: false} does. Needs Linux 6.12 for FUSE. */
final class IdmappedMount {
  /**
   * Debian 12's mount(8) cannot map ids. The mount is never attached, so it ends with the command
   * that has it as its working directory.
   */
  private static final String ENTER =
      """
      my ($folder, $namespace, $script, $no_path) = (@ARGV, "");
      my ($open_tree, $mount_setattr) = (428, 442);
      my ($AT_FDCWD, $AT_EMPTY_PATH, $OPEN_TREE_CLONE, $MOUNT_ATTR_IDMAP) = (-100, 0x1000, 1, 0x100000);
      open(my $users, "<", $namespace) or die "$namespace: $!";
      my $tree = syscall($open_tree, $AT_FDCWD, $folder, $OPEN_TREE_CLONE);
      $tree >= 0 or die "open_tree: $!";
      my $attributes = pack("Q4", $MOUNT_ATTR_IDMAP, 0, 0, fileno($users));
      syscall($mount_setattr, $tree, $no_path, $AT_EMPTY_PATH, $attributes, 32) == 0 or die "mount_setattr: $!";
      chdir("/proc/self/fd/$tree") or die "chdir: $!";
      exec("nsenter", "--user=$namespace", "sh", "-ec", $script) or die "nsenter: $!";
      """;

  private IdmappedMount() {}

  /** Runs the script in the folder, as the root of a user namespace whose ids start at 100000. */
  static void run(Path folder, String script) throws IOException, InterruptedException {
    Process pod = new ProcessBuilder("unshare", "--user", "sh", "-c", "echo; read line").start();
    try {
      assertThat(pod.getInputStream().read()).as("a user namespace starts").isNotNegative();
      Path proc = Path.of("/proc/" + pod.pid());
      Files.writeString(proc.resolve("uid_map"), "0 100000 65536");
      Files.writeString(proc.resolve("gid_map"), "0 100000 65536");
      Process command =
          new ProcessBuilder("perl", "-e", ENTER, folder.toString(), proc + "/ns/user", script)
              .redirectErrorStream(true)
              .start();
      String output = new String(command.getInputStream().readAllBytes(), UTF_8);
      assertThat(command.waitFor()).as(output).isZero();
    } finally {
      pod.destroyForcibly().waitFor();
    }
  }
}
