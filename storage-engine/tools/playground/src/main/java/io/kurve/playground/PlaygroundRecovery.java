package io.kurve.playground;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.CopysetId;
import io.kurve.core.metadata.DiskCopies.RecoveryNeeds;
import io.kurve.core.text.ShellWord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Prepares a folder so that the next start recovers the metadata from the disks. The order is a
 * file, so an interrupted recovery continues with any later start.
 */
public final class PlaygroundRecovery {
  private static final String ACCEPT_LOSS_FOR = "--accept-loss-for ";
  private static final String RECOVER_COPYSET = "copyset ";

  private final Layout layout;
  private final Consumer<String> progress;

  public PlaygroundRecovery(Layout layout, Consumer<String> progress) {
    this.layout = layout;
    this.progress = progress;
  }

  public Settings prepare(PlaygroundMaker.Wanted wanted, SurvivingDisks.CopyReader reader)
      throws IOException {
    PlaygroundMaker maker = new PlaygroundMaker(layout, progress);
    Optional<Settings> existing = maker.find(wanted);
    if (existing.isPresent() && hasRunningChunkserver(existing.get())) {
      // A disk that is in use can't be read here, so the MDS waits for every disk.
      if (SurvivingDisks.names(layout).size() < existing.get().disks()) {
        throw new KurveException(
            ErrorCode.IN_USE,
            "a disk is missing in " + layout.directory() + ", and the other disks are in use",
            "run `kurve playground down --dir " + ShellWord.of(layout.directory()) + "` first");
      }
      if (!isPending(layout)) {
        Files.write(layout.recoveryFile(), List.of());
      }
      return existing.get();
    }
    SurvivingDisks disks = SurvivingDisks.read(layout, reader, progress);
    Settings settings = existing.orElseGet(() -> maker.settingsFor(disks, wanted));
    try (PlaygroundLock _ = PlaygroundLock.take(layout)) {
      progress.accept("found the disks of cluster " + disks.cluster());
      disks
          .lost()
          .forEach(disk ->
              progress.accept(
                  "the earlier disk of "
                      + disk.name()
                      + " is missing: its replicas are rebuilt where another disk has their data"));
      order(disks.needs());
      if (!Files.exists(layout.attachments())) {
        String host = new Roles(layout, settings).hosts().getFirst().name();
        new Attachments(layout.attachments()).put(Playground.VOLUME, host);
        PlaygroundMounts.rememberExample(layout, host);
      }
      Optional<Settings> meanwhile = maker.find(wanted);
      if (meanwhile.isPresent()) {
        return meanwhile.get();
      }

      // The ports may differ from the earlier ones.
      Files.deleteIfExists(layout.clusterFile());
      // Last: settings without the order would bootstrap a new cluster.
      settings.write(layout.directory());
      return settings;
    }
  }

  private boolean hasRunningChunkserver(Settings settings) {
    return new Roles(layout, settings)
        .chunkservers().stream()
            .anyMatch(spec -> new ServerProcess(layout, spec.name()).find().isPresent());
  }

  private void order(RecoveryNeeds needs) throws IOException {
    List<String> lines = new ArrayList<>(needs.lost());
    needs.acceptLossFor().ifPresent(number -> lines.add(ACCEPT_LOSS_FOR + number));
    needs.withoutMajority().forEach(id -> lines.add(RECOVER_COPYSET + id.value()));
    Files.write(layout.recoveryFile(), lines);
  }

  static boolean isPending(Layout layout) {
    return Files.exists(layout.recoveryFile());
  }

  /** Empty unless a recovery is pending. */
  static List<String> mdsArguments(Layout layout) {
    if (!isPending(layout)) {
      return List.of();
    }
    List<String> arguments = new ArrayList<>(List.of("--from-disks"));
    List<String> lost = values(layout, "").filter(line -> !line.contains(" ")).toList();
    if (!lost.isEmpty()) {
      arguments.addAll(List.of("--lost", String.join(",", lost)));
    }
    values(layout, ACCEPT_LOSS_FOR)
        .forEach(number -> arguments.addAll(List.of(ACCEPT_LOSS_FOR.strip(), number)));
    return List.copyOf(arguments);
  }

  /** The copysets that the pending recovery may continue from a minority of their replicas. */
  static Set<CopysetId> withoutMajority(Layout layout) {
    return values(layout, RECOVER_COPYSET)
        .map(id -> new CopysetId(Long.parseLong(id)))
        .collect(Collectors.toSet());
  }

  private static Stream<String> values(Layout layout, String prefix) {
    try {
      return Files.readAllLines(layout.recoveryFile()).stream()
          .filter(line -> line.startsWith(prefix))
          .map(line -> line.substring(prefix.length()));
    } catch (NoSuchFileException none) {
      return Stream.empty();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  static void finish(Layout layout) throws IOException {
    Files.deleteIfExists(layout.recoveryFile());
  }
}
