package io.kurve.dist.process;

import io.kurve.dist.process.Syscall.Slot;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;

/** Makes each call in a host's mount and in a local folder, and fails if the outcomes differ. */
final class ComparedMount implements AutoCloseable {
  private final String host;
  private final SyscallRunner mounted;
  private final SyscallRunner local;
  private final List<String> history;

  /**
   * @param history receives a line for each call that matched
   */
  ComparedMount(String host, Path mounted, Path local, List<String> history) {
    this.host = host;
    this.mounted = new SyscallRunner(mounted);
    this.local = new SyscallRunner(local);
    this.history = history;
  }

  void call(String function, Syscall.Argument... arguments) {
    Syscall call = Syscall.of(function, arguments);
    compare(call, runner -> runner.run(call));
  }

  /** Calls openat, and returns whether it succeeded. The slot must be free. */
  boolean open(Slot slot, Syscall.Argument... arguments) {
    Syscall call = Syscall.of("openat", arguments);
    compare(call, runner -> runner.open(slot, call));
    return isOpen(slot);
  }

  void actAs(int user, int group) {
    mounted.actAs(user, group);
    local.actAs(user, group);
  }

  boolean isOpen(Slot slot) {
    return local.isOpen(slot);
  }

  Path localPathOf(Slot slot) {
    return local.pathOf(slot);
  }

  void close(Slot slot) {
    if (isOpen(slot)) {
      compare(Syscall.of("close", slot), runner -> runner.close(slot));
    }
  }

  @Override
  public void close() {
    mounted.close();
    local.close();
  }

  private void compare(Syscall call, Function<SyscallRunner, String> outcome) {
    String expected = outcome.apply(local);
    String actual = outcome.apply(mounted);
    // Both errors apply if a file is renamed onto its own ancestor. The kernel chooses the second
    // only if it knows the ancestors of an open folder, which another host may have moved.
    boolean bothApply = actual.equals("EISDIR") && expected.equals("ENOTEMPTY");
    if (!actual.equals(expected) && !bothApply) {
      throw new AssertionError(
          "%s: %s%n     Kurve: %s%n     local: %s".formatted(host, call, actual, expected));
    }
    history.add(host + ": " + call + " = " + actual);
  }
}
