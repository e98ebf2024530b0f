package io.kurve.diskagent;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Reads the sysfs attribute {@code serial} within a time limit. The virtio driver asks the device
 * at each read, so a hung disk never answers. The kernel has a copy of the other drivers' numbers.
 */
final class SerialNumbers {
  private static final Duration MAX_WAIT = Duration.ofSeconds(1);

  /** By attribute. A hung disk keeps one thread, and delays only the first scan. */
  private final Map<Path, CompletableFuture<String>> reads = new HashMap<>();

  private final Map<Path, String> lastAnswers = new HashMap<>();

  /**
   * @param text for a hung disk, its last answer; empty if there is none
   */
  record Serial(String text, boolean hangs) {}

  /**
   * @param folder the device's folder in sysfs
   */
  synchronized Serial of(Path folder) {
    Path attribute = folder.resolve("serial");
    if (!Files.exists(attribute)) {
      return new Serial("", false);
    }
    reads.values().removeIf(CompletableFuture::isDone);
    Optional<String> answer = reads.containsKey(attribute) ? Optional.empty() : read(attribute);
    answer.ifPresent(text -> lastAnswers.put(attribute, text));
    return new Serial(lastAnswers.getOrDefault(attribute, ""), answer.isEmpty());
  }

  private Optional<String> read(Path attribute) {
    CompletableFuture<String> read =
        CompletableFuture.supplyAsync(
            () -> Sysfs.text(attribute),
            task -> Thread.ofPlatform().daemon().name("serial").start(task));
    reads.put(attribute, read);
    return read.thenApply(Optional::of)
        .completeOnTimeout(Optional.empty(), MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS)
        .join();
  }
}
