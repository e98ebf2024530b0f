package io.kurve.mds.volume;

import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.MasterKeyUse;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import io.kurve.mds.keys.DataKeys;
import io.kurve.mds.leadership.LeaderContext;
import io.kurve.mds.leadership.RepeatedTask;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Tries each version of a master key that a volume needs, so that the status shows a missing key
 * before a failover does. Starts {@link KeyRotation} when it finds a new version.
 */
public final class MasterKeyWatch {
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  private final LeaderContext context;
  private final VolumeTable volumeTable;
  private final DataKeys dataKeys;
  private final KeyRotation rotation;
  private Map<MasterKeyName, KurveException> problems = Map.of();
  private final RepeatedTask task;

  public MasterKeyWatch(LeaderContext context, DataKeys dataKeys, KeyRotation rotation) {
    this.context = context;
    this.task = new RepeatedTask(context, INTERVAL, () -> check(List.of()));
    this.volumeTable = context.table(VolumeTable.class);
    this.dataKeys = dataKeys;
    this.rotation = rotation;
  }

  /** The check of one master key. */
  private final class Check {
    private final MasterKeyName name;
    private final List<VolumeKeyRecord> users;
    private Optional<Integer> newestVersion = Optional.empty();

    /** By version, so that the same problem is shown each time. Version 0 is the key as a whole. */
    private final SortedMap<Integer, KurveException> failures = new TreeMap<>();

    Check(MasterKeyName name, List<VolumeKeyRecord> users) {
      this.name = name;
      this.users = users;
    }

    CompletionStage<Void> run() {
      String action =
          users.isEmpty() ? "no volume can be encrypted" : "encrypted volumes can't be opened";
      dataKeys.withoutTls(action).ifPresent(refusal -> failures.put(0, refusal));
      Map<Integer, WrappedKey> samples = new TreeMap<>();
      users.forEach(user -> samples.putIfAbsent(user.wrapped().version(), user.wrapped()));
      List<CompletionStage<Void>> calls = new ArrayList<>();
      calls.add(
          noting(
              0,
              dataKeys
                  .newestVersion(action, name)
                  .thenAccept(version -> newestVersion = Optional.of(version))));
      samples.forEach((version, key) -> calls.add(noting(version, dataKeys.verify(action, key))));
      return all(calls);
    }

    private CompletionStage<Void> noting(int version, CompletionStage<Void> call) {
      return call.exceptionallyCompose(failure -> {
        if (LeaderContext.cause(failure) instanceof KurveException known) {
          failures.putIfAbsent(version, known);
          return CompletableFuture.completedStage(null);
        }
        return CompletableFuture.failedStage(failure);
      });
    }

    Optional<KurveException> problem() {
      return failures.values().stream().findFirst();
    }

    MasterKeyUse describe() {
      SortedMap<Integer, Integer> volumes = new TreeMap<>();
      users.forEach(user -> volumes.merge(user.wrapped().version(), 1, Integer::sum));
      return new MasterKeyUse(
          name,
          newestVersion,
          volumes,
          (int) users.stream().filter(user -> user.needsRotation(newestVersion.orElse(0))).count(),
          problem().map(KurveException::oneLine));
    }
  }

  public void resume() {
    task.start();
  }

  /** The problems that the last check found with the master keys that volumes need. */
  public Map<MasterKeyName, KurveException> problems() {
    return problems;
  }

  /** Checks all keys now, including the unused ones. */
  CompletionStage<List<MasterKeyUse>> list() {
    return dataKeys
        .names()
        .thenCompose(this::check)
        .thenApply(checks -> checks.stream().map(Check::describe).toList());
  }

  private CompletionStage<List<Check>> check(Collection<MasterKeyName> besidesUsed) {
    return context
        .gate()
        .read(() -> plan(besidesUsed))
        .thenCompose(checks ->
            all(checks.stream().map(Check::run).toList()).thenApply(_ -> conclude(checks)));
  }

  private List<Check> plan(Collection<MasterKeyName> besidesUsed) {
    Map<MasterKeyName, List<VolumeKeyRecord>> users =
        volumeTable.keys().stream()
            .collect(
                Collectors.groupingBy(
                    key -> key.wrapped().masterKey(), TreeMap::new, Collectors.toList()));
    besidesUsed.forEach(name -> users.putIfAbsent(name, List.of()));
    return users.entrySet().stream().map(one -> new Check(one.getKey(), one.getValue())).toList();
  }

  private List<Check> conclude(List<Check> checks) {
    Map<MasterKeyName, KurveException> found = new TreeMap<>();
    Map<MasterKeyName, Integer> newestVersions = new TreeMap<>();
    for (Check check : checks) {
      check
          .problem()
          .filter(_ -> !check.users.isEmpty())
          .ifPresent(problem -> found.put(check.name, problem));
      check.newestVersion.ifPresent(version -> newestVersions.put(check.name, version));
    }
    problems = Collections.unmodifiableMap(found);
    rotation.start(newestVersions);
    return checks;
  }

  private static CompletionStage<Void> all(List<CompletionStage<Void>> stages) {
    return CompletableFuture.allOf(
        stages.stream()
            .map(CompletionStage::toCompletableFuture)
            .toArray(CompletableFuture<?>[]::new));
  }
}
