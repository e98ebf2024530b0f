package io.kurve.cli.command;

import io.kurve.admin.ClusterFile;
import io.kurve.backup.Backups;
import io.kurve.cli.dashboard.Dashboard;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kurve dashboard}. */
@Command(
    name = "dashboard",
    description = {
      "Serves a read-only web page with the cluster's health, capacity, volumes and I/O.",
      "Listens on 127.0.0.1 only, prints the page's address, and runs until you press Ctrl-C."
          + " Every user of this machine can read the page."
    },
    mixinStandardHelpOptions = true)
public final class DashboardCommand implements Callable<Integer> {
  private static final int LAST_PORT = 65_535;

  /** The page shows a failure within seconds, and asks again by itself. */
  private static final Duration FIRST_BUCKET_PAUSE = Duration.ofMillis(50);

  private final Session session;

  @Option(
      names = "--port",
      paramLabel = "N",
      defaultValue = "7480",
      description = "the port; 0 takes a free one (default: ${DEFAULT-VALUE})")
  int port;

  @Option(
      names = "--s3",
      paramLabel = "URL",
      description = "also list the backups in " + BackupBucket.URL_HELP)
  @Nullable String bucketUrl;

  @Mixin ClusterOptions cluster = new ClusterOptions();
  @Mixin OutputOption output = new OutputOption();

  public DashboardCommand(Session session) {
    this.session = session;
  }

  @Override
  public Integer call() throws IOException {
    if (port < 0 || port > LAST_PORT) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          port + " is not a port",
          "use 1 to " + LAST_PORT + ", or 0 for a free port");
    }
    ClusterFile file = cluster.cluster();
    if (bucketUrl == null) {
      serve(file, Optional.empty());
      return 0;
    }
    try (BackupBucket bucket =
        new BackupBucket(bucketUrl, Optional.of(cluster.playgroundDirectory()))) {
      Backups backups = new Backups(bucket.repository(FIRST_BUCKET_PAUSE));
      serve(
          file,
          Optional.of(() ->
              backups.list(Optional.empty(), Map.of()).stream().map(BackupView::of).toList()));
    }
    return 0;
  }

  /** Until the process ends or the thread is interrupted. */
  private void serve(ClusterFile file, Optional<Supplier<Object>> backups) throws IOException {
    try (Dashboard dashboard =
        Dashboard.start(
            port,
            file.cluster(),
            session.connections().cluster(file),
            backups,
            session.console().commands()::in)) {
      session.print(
          output,
          Map.of("url", dashboard.url()),
          () -> "the dashboard is at " + dashboard.url() + " (Ctrl-C stops it)");
      new CountDownLatch(1).await();
    } catch (InterruptedException stopped) {
      session.console().progress("the dashboard has stopped");
    }
  }
}
