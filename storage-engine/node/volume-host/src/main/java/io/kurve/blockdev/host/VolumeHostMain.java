package io.kurve.blockdev.host;

import io.kurve.blockdev.keeper.RestartedBy;
import io.kurve.core.failure.ExitCode;
import io.kurve.core.failure.IoFailures;
import io.kurve.core.failure.KurveException;
import io.kurve.core.telemetry.Tracer;
import io.kurve.linux.posix.Posix;
import io.kurve.linux.posix.ProcessProtection;
import io.kurve.linux.posix.ProcessProtection.OomKill;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code kurve volume-host}: see {@link VolumeHostArguments} for its command line. */
public final class VolumeHostMain {
  private static final int EXIT_FAULT = 70;

  private VolumeHostMain() {}

  public static void main(String[] arguments) throws InterruptedException {
    run(arguments, () -> Tracer.OFF);
  }

  /**
   * @param tracing is called once the process is protected, so that its threads are protected too
   */
  @SuppressWarnings("SystemOut") // help, and why it does not start, are for a person
  public static void run(String[] arguments, Supplier<Tracer> tracing) throws InterruptedException {
    if (VolumeHostArguments.SYNTAX.printHelpIfRequested(List.of(arguments))) {
      return;
    }
    try {
      VolumeHostArguments wanted = VolumeHostArguments.parse(arguments);
      Posix posix = new Posix();
      new ProcessProtection(posix).apply(OomKill.LAST_RESORT); // before any other thread is there
      start(wanted, posix, tracing.get());
    } catch (KurveException refusal) {
      System.err.println("kurve volume-host: " + refusal.oneLine());
      System.exit(ExitCode.of(refusal.code()).number());
    } catch (IOException failed) {
      System.err.println("kurve volume-host: can't start: " + IoFailures.oneLine(failed));
      System.exit(ExitCode.of(failed).number());
    }
    new CountDownLatch(1).await();
  }

  private static void start(VolumeHostArguments wanted, Posix posix, Tracer tracer)
      throws IOException, InterruptedException {
    CompletableFuture<Optional<VolumeHostProcess>> started = new CompletableFuture<>();
    Thread shutDown =
        new Thread(() -> started.join().ifPresent(VolumeHostProcess::close), "shut-down");
    // A keeper that a supervisor stops leaves as soon as this host has the devices: from before
    // that
    // moment on, no signal may simply end it (rule 31).
    boolean early = wanted.restartedBy() == RestartedBy.SUPERVISOR;
    if (early) {
      Runtime.getRuntime().addShutdownHook(shutDown);
    }
    try {
      started.complete(
          Optional.of(VolumeHostProcess.start(wanted, posix, VolumeHostMain::halt, tracer)));
    } finally {
      started.complete(Optional.empty());
    }
    if (!early) {
      Runtime.getRuntime().addShutdownHook(shutDown);
    }
  }

  private static Error halt(String what, Throwable cause) {
    Logger log = LoggerFactory.getLogger(VolumeHostMain.class);
    log.error("halting, because continuing could lose data: {}", what, cause);
    Runtime.getRuntime().halt(EXIT_FAULT);
    throw new AssertionError("halted", cause);
  }
}
