package io.kurve.blockdev.keeper;

import io.kurve.blockdev.keeper.KeeperCore.Action;
import io.kurve.core.disk.OwnersFile;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.linux.posix.Posix;
import io.kurve.linux.posix.PosixException;
import io.kurve.linux.posix.PosixProcesses;
import io.kurve.linux.posix.PosixSockets;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A keeper on this machine: does what {@link KeeperCore} decides. Its socket, its timer and each
 * process that it watches have a thread; what they tell is handled one at a time, and only after
 * all that has arrived at the socket. So when a host's end is told, all that it has deposited is
 * held.
 */
final class KeeperProcess {
  private static final Logger LOG = LoggerFactory.getLogger(KeeperProcess.class);
  private static final Duration HAND_OVER = Duration.ofSeconds(3);

  /** Where the kernel can't resend, a host of an earlier release must answer all requests first. */
  private static final Duration PATIENT_HAND_OVER = Duration.ofSeconds(28);

  private static final Duration STOP = Duration.ofSeconds(60);
  private static final Duration ACCEPT_AGAIN = Duration.ofSeconds(1);
  private static final Duration LOOK = Duration.ofMillis(100);

  private final KeeperArguments arguments;
  private final PosixProcesses processes;
  private final FileChannel lockFile;
  private final CompletableFuture<Integer> end = new CompletableFuture<>();
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory());

  /** Guards all below. */
  private final ReentrantLock lock = new ReentrantLock();

  private final KeeperCore core;
  private final KeeperSocket socket;
  private final KeptDescriptors keptDescriptors;
  private final Map<Long, KeeperChannel> hosts = new TreeMap<>();
  private final Map<Long, Integer> watched = new TreeMap<>();
  private final List<KeeperChannel> callers = new ArrayList<>();

  private KeeperProcess(KeeperArguments arguments, Posix posix, int listener, FileChannel lockFile)
      throws PosixException {
    this.arguments = arguments;
    this.core = new KeeperCore(arguments.restartedBy());
    this.processes = new PosixProcesses(posix);
    this.keptDescriptors = new KeptDescriptors(posix);
    this.socket = new KeeperSocket(posix, listener);
    this.lockFile = lockFile;
  }

  static KeeperProcess start(KeeperArguments arguments, Posix posix) throws IOException {
    Files.createDirectories(arguments.run());
    FileChannel lockFile = lockAlone(arguments.run().resolve("keeper.lock"));
    int listener =
        arguments.listener().isPresent()
            ? arguments.listener().getAsInt()
            : listen(arguments.socket());
    KeeperProcess keeper = new KeeperProcess(arguments, posix, listener, lockFile);
    boolean hostLives = keeper.isHostAlive();
    keeper.begin(hostLives);
    return keeper;
  }

  private void begin(boolean hostLives) {
    lock.lock();
    try {
      // Before anything is read: a successor must not be served while a stranger is not known of.
      core.begin(hostLives).forEach(this::perform);
    } finally {
      lock.unlock();
    }
    if (hostLives) {
      LOG.info("a volume host of an earlier keeper is still running: waiting for its attachments");
      daemon("stranger", this::watchStranger);
    }
    daemon("socket", this::watchSocket);
  }

  private static int listen(Path socket) throws IOException {
    Files.deleteIfExists(socket);
    int listener = new PosixSockets().listen(socket.toString());
    Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-------"));
    return listener;
  }

  private static FileChannel lockAlone(Path file) throws IOException {
    FileChannel channel =
        OwnersFile.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    if (tryLock(channel) == null) {
      channel.close();
      throw new KurveException(
          ErrorCode.IN_USE,
          "another keeper holds the lock " + file,
          "stop the other keeper, or keep using it");
    }
    return channel;
  }

  private static @Nullable FileLock tryLock(FileChannel channel) throws IOException {
    try {
      return channel.tryLock();
    } catch (OverlappingFileLockException e) {
      return null;
    }
  }

  /** By the lock that it holds on its run directory. */
  private boolean isHostAlive() throws IOException {
    try (FileChannel channel =
        OwnersFile.open(
            arguments.run().resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      return tryLock(channel) == null;
    }
  }

  private void watchStranger() throws IOException, InterruptedException {
    while (strangerLives()) {
      Thread.sleep(LOOK);
    }
    tell(core::strangerEnded);
  }

  /** To look is to hold the run directory for a moment: never when a successor may want it. */
  private boolean strangerLives() throws IOException {
    lock.lock();
    try {
      return core.waitsForStranger() && isHostAlive();
    } finally {
      lock.unlock();
    }
  }

  /** Ends when there is no host any more and none is to come. */
  int awaitEnd() throws InterruptedException {
    try {
      return end.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Lets its own host detach all and end; a supervised one goes on. */
  void stop() throws IOException {
    tell(core::stop);
    try {
      // A supervisor has a deadline of its own, and kills then.
      var unused =
          arguments.restartedBy() == RestartedBy.SUPERVISOR
              ? end.get()
              : end.get(STOP.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      LOG.warn("the volume host did not exit within {}", STOP, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    Files.deleteIfExists(arguments.socket());
    Files.deleteIfExists(arguments.readyFile());
    lockFile.close();
  }

  private void watchSocket() throws PosixException {
    while (!end.isDone()) {
      socket.awaitArrival();
      tell(List::of);
    }
  }

  /** Takes deposits at once, and notes what else is to be told when all of them are in. */
  private final class Arrivals implements KeeperSocket.Reader {
    private final List<Supplier<List<Action>>> events = new ArrayList<>();
    private final List<KeeperSocket.Connection> ended = new ArrayList<>();

    @Override
    public void heard(KeeperSocket.Connection from, KeeperChannel.Received received) {
      switch (received.message()) {
        case KeeperMessage.Succeed _ -> events.add(() -> ofHost(from, core::succeeds));
        case KeeperMessage.Serving _ -> events.add(() -> ofHost(from, core::serving));
        // A host that has died since must not send its successor away.
        case KeeperMessage.Replace _ ->
            events.add(() -> ended.contains(from) ? List.of() : replace(from.channel()));
        case KeeperMessage.Deposit deposit -> {
          if (received.descriptors().size() != KeptDescriptors.DESCRIPTORS) {
            keptDescriptors.close(received.descriptors());
            throw new KurveException(
                ErrorCode.INTERNAL, deposit.kept().attachment() + " came without descriptors", "");
          }
          answer(from.channel(), put(deposit.kept(), received.descriptors()));
          events.add(() -> ofHost(from, core::depositsAlive));
        }
        case KeeperMessage.Remove remove -> {
          keptDescriptors.remove(remove.attachment());
          answer(from.channel(), new KeeperMessage.Done());
        }
        case KeeperMessage.Given _,
            KeeperMessage.AllGiven _,
            KeeperMessage.HandOver _,
            KeeperMessage.Stop _,
            KeeperMessage.Done _,
            KeeperMessage.Refused _ -> {}
      }
    }

    @Override
    public void ended(KeeperSocket.Connection connection) {
      ended.add(connection);
      events.add(() -> {
        hosts.remove(connection.pid(), connection.channel());
        callers.remove(connection.channel());
        try {
          connection.channel().close();
        } catch (PosixException e) {
          LOG.error("could not close the connection of process {}", connection.pid(), e);
        }
        return List.of();
      });
    }
  }

  /** The word of one that has ended counts for nothing: a keeper might leave on it. */
  private List<Action> ofHost(KeeperSocket.Connection from, LongFunction<List<Action>> event) {
    if (!lives(from.pid())) {
      return List.of();
    }
    hosts.put(from.pid(), from.channel());
    return event.apply(from.pid());
  }

  private boolean lives(long pid) {
    try {
      return watch(pid, Optional.empty())
          && !processes.hasEnded(Objects.requireNonNull(watched.get(pid)));
    } catch (PosixException e) {
      LOG.error("process {} can't be watched", pid, e);
      return false;
    }
  }

  private List<Action> replace(KeeperChannel caller) {
    if (!hosts.containsValue(caller)) { // a host that wants to go hears HandOver
      callers.add(caller);
    }
    return core.replace();
  }

  private KeeperMessage put(KeptAttachment kept, List<Integer> descriptors) {
    try {
      keptDescriptors.put(kept, descriptors);
      core.deposited();
      return new KeeperMessage.Done();
    } catch (PosixException e) {
      LOG.error("can't hold the descriptors of {}", kept.attachment(), e);
      return new KeeperMessage.Refused(
          "can't hold the descriptors of " + kept.attachment() + ": " + e.getMessage());
    }
  }

  /** Something has happened. */
  private void tell(Supplier<List<Action>> event) {
    lock.lock();
    try {
      Arrivals arrivals = readAll();
      arrivals.events.add(event);
      for (Supplier<List<Action>> next : arrivals.events) {
        // It holds nothing any more: no host may be let go on its word.
        if (!end.isDone()) {
          next.get().forEach(this::perform);
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /** Nothing may be decided without that, so it waits for as long as the kernel lacks room. */
  private Arrivals readAll() {
    Arrivals arrivals = new Arrivals();
    while (!end.isDone()) {
      try {
        socket.readAll(arrivals);
        break;
      } catch (PosixException e) {
        LOG.error("a connection can't be accepted: {}", e.getMessage());
        LockSupport.parkNanos(ACCEPT_AGAIN.toNanos());
      }
    }
    return arrivals;
  }

  private void perform(Action action) {
    switch (action) {
      case Action.Start start -> startHost();
      case Action.StartLater later -> {
        LOG.warn(
            "the volume host exited again shortly after its start: the next one starts in {} ms",
            later.delay().toMillis());
        schedule(later.delay(), core::startDue);
      }
      case Action.Give give -> give(give.pid());
      case Action.AskHandOver ask -> {
        LOG.info("asking volume host {} to hand over", ask.pid());
        if (answer(hosts.get(ask.pid()), new KeeperMessage.HandOver())) {
          schedule(HAND_OVER, () -> unlessItCostsErrors(ask.pid()));
        } else {
          kill(ask.pid());
        }
      }
      case Action.Kill kill -> kill(kill.pid());
      case Action.AskStop ask -> {
        if (!answer(hosts.get(ask.pid()), new KeeperMessage.Stop())) {
          signal(ask.pid(), PosixProcesses.SIGTERM);
        }
      }
      case Action.Refuse refuse ->
          answer(hosts.get(refuse.pid()), new KeeperMessage.Refused(refuse.why()));
      case Action.Replaced replaced -> answerCallers(new KeeperMessage.Done());
      case Action.NotReplaced not -> answerCallers(new KeeperMessage.Refused(not.why()));
      case Action.EndWhenEmpty _ -> {
        if (keptDescriptors.all().isEmpty()) {
          perform(new Action.End(0));
        } else {
          LOG.warn(
              "not stopping until a volume host is serving, because {} devices would fail",
              keptDescriptors.all().size());
        }
      }
      case Action.End ended -> {
        keptDescriptors.closeAll();
        end.complete(ended.code());
      }
    }
  }

  /** Not known before: a host of an earlier keeper may be asked to go before it has deposited. */
  private List<Action> unlessItCostsErrors(long pid) {
    List<Action> due = core.tookTooLong(pid);
    if (due.isEmpty() || keptDescriptors.allResend()) {
      return due;
    }
    LOG.warn(
        "volume host {} gets more time to hand over: this kernel can't resend unanswered requests",
        pid);
    schedule(PATIENT_HAND_OVER.minus(HAND_OVER), () -> core.tookTooLong(pid));
    return List.of();
  }

  private void startHost() {
    ProcessBuilder builder = new ProcessBuilder(arguments.command()).redirectErrorStream(true);
    builder.redirectOutput(
        arguments
            .output()
            .map(file -> ProcessBuilder.Redirect.appendTo(file.toFile()))
            .orElse(ProcessBuilder.Redirect.INHERIT));
    try {
      Process child = builder.start();
      child.getOutputStream().close();
      LOG.info("volume host {} started", child.pid());
      core.started(child.pid(), System.nanoTime()).forEach(this::perform);
      if (!watch(child.pid(), Optional.of(child))) {
        ended(child.pid(), child.destroyForcibly().onExit().join().exitValue())
            .forEach(this::perform);
      }
    } catch (IOException e) {
      // No reason to end: one that serves goes on, and what a dead one had is held until it works.
      LOG.error("the volume host can't be started: {}", arguments.command(), e);
      core.notStarted(System.nanoTime()).forEach(this::perform);
    }
  }

  private void give(long pid) {
    LOG.info("sending volume host {} its {} attachments", pid, keptDescriptors.all().size());
    KeeperChannel channel = hosts.get(pid);
    if (channel == null) {
      return; // it has ended
    }
    try {
      for (KeptDescriptors.Deposit deposit : keptDescriptors.all()) {
        channel.sendWaiting(
            new KeeperMessage.Given(deposit.kept()), deposit.descriptors().toArray(Integer[]::new));
      }
      channel.sendWaiting(new KeeperMessage.AllGiven());
    } catch (PosixException e) {
      // It would take what it did not get for leftovers, and clear them away.
      LOG.error("could not send the attachments to volume host {}", pid, e);
      kill(pid);
    }
  }

  private void kill(long pid) {
    LOG.warn("killing volume host {}", pid);
    signal(pid, PosixProcesses.SIGKILL);
  }

  private void signal(long pid, int signal) {
    Integer process = watched.get(pid);
    if (process == null) {
      return; // it has ended
    }
    try {
      processes.signal(process, signal);
    } catch (PosixException e) {
      LOG.error("volume host {} can't be signalled", pid, e);
    }
  }

  private void answerCallers(KeeperMessage message) {
    callers.forEach(caller -> answer(caller, message));
    callers.clear();
  }

  /** One that does not take it is ending, or hangs: that is seen elsewhere. */
  private static boolean answer(
      @Nullable KeeperChannel channel, KeeperMessage message, Integer... descriptors) {
    if (channel == null) {
      return false;
    }
    try {
      channel.send(message, descriptors);
      return true;
    } catch (PosixException e) {
      LOG.warn("{} was not sent: {}", message, e.getMessage());
      return false;
    }
  }

  /**
   * Without effect when it is watched already.
   *
   * @return false when it has ended
   */
  private boolean watch(long pid, Optional<Process> child) {
    if (watched.containsKey(pid)) {
      return true;
    }
    int process;
    try {
      process = processes.open(pid);
    } catch (PosixException e) {
      return false;
    }
    watched.put(pid, process);
    daemon(
        "watch-" + pid,
        () -> {
          processes.awaitEnd(process);
          int code = child.isPresent() ? child.get().waitFor() : -1;
          tell(() -> {
            watched.remove(pid);
            keptDescriptors.close(List.of(process));
            return ended(pid, code);
          });
        });
    return true;
  }

  private List<Action> ended(long pid, int code) {
    LOG.info("volume host {} exited with code {}", pid, code);
    return core.ended(pid, code, System.nanoTime());
  }

  private void schedule(Duration delay, Supplier<List<Action>> event) {
    var unused = timer.schedule(() -> tell(event), delay.toMillis(), TimeUnit.MILLISECONDS);
  }

  private interface Task {
    void run() throws IOException, InterruptedException;
  }

  private static void daemon(String name, Task task) {
    Thread.ofPlatform()
        .daemon()
        .name(name)
        .start(() -> {
          try {
            task.run();
          } catch (IOException e) {
            LOG.error("{} failed", name, e);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
  }
}
