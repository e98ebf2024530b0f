package io.kurve.cli.command;

import io.kurve.backup.BackupVolume;
import io.kurve.backup.Selection;
import io.kurve.blockdev.block.StandaloneDevice;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.id.AttachmentId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code kurve backup mount}. */
@Command(
    name = "mount",
    description = {
      "Shows the files of a volume's backup, and downloads only what is read. It needs root, but no cluster.",
      "The command runs until Ctrl-C or SIGTERM, or until DIR is unmounted. The backup never changes."
    },
    mixinStandardHelpOptions = true)
final class BackupMountCommand implements Callable<Integer> {
  private final Session session;

  @Mixin BackupCommand.SelectionOptions backup = new BackupCommand.SelectionOptions();

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "DIR",
      description =
          "an empty or new directory; without it, the command provides only a block device")
  @Nullable Path directory;

  @Mixin EncryptionOption key = new EncryptionOption();
  @Mixin BackupOptions options = new BackupOptions();

  BackupMountCommand(Session session) {
    this.session = session;
  }

  record MountView(BackupView backup, String device, Optional<String> mountedAt) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    Selection selection = backup.selection();
    Optional<Path> point = Optional.ofNullable(directory);
    if (!Files.getAttribute(Path.of("/proc/self"), "unix:uid").equals(0)) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          "mounting a backup needs root",
          "run the command as root; `sudo -E` keeps the AWS_* variables");
    }
    try (StopSignal stop = new StopSignal()) {
      try (BackupStore store = options.openToRead()) {
        // Far above a cluster's ids, so that no volume host takes the device for one of its own.
        AttachmentId id = new AttachmentId(new SecureRandom().nextLong(1L << 61, 1L << 62));
        BackupVolume volume =
            new BackupVolume(
                store.repository(),
                selection,
                key.read(),
                id,
                new TransferProgress(session.console(), "mounting " + selection.name()));
        try {
          serve(volume, point, stop);
        } finally {
          Stages.await(volume.close());
        }
      }
      stop.succeed();
    }
    return 0;
  }

  private void serve(BackupVolume volume, Optional<Path> point, StopSignal stop)
      throws IOException, InterruptedException {
    StandaloneDevice device = new StandaloneDevice(volume, stop::request);
    try {
      if (point.isPresent()) {
        device.mountReadOnly(point.get());
      }
      MountView view =
          new MountView(
              BackupView.of(volume.backup()), device.path().toString(), point.map(Path::toString));
      session.print(
          options.output,
          view,
          () ->
              "device " + view.device() + view.mountedAt().map("\nmounted at "::concat).orElse(""));
      while (!stop.isRequestedWithin(Duration.ofMinutes(1))) {
        volume.renewLease();
      }
    } finally {
      device.remove(warning -> session.console().progress("warning: " + warning));
    }
  }
}
