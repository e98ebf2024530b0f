package io.kurve.cli.command;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.unit.ByteSize;
import io.kurve.fsclient.cache.SealedLeftovers;
import io.kurve.fsclient.cache.SealedLeftovers.Decrypted;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve fs salvage}. */
@Command(
    name = "salvage",
    description = {
      "Decrypts the data of an encrypted file system that a host could not commit.",
      "The MDS must have the master key, but the file system may be gone. The folders are not changed."
    },
    mixinStandardHelpOptions = true)
final class FsSalvageCommand implements Callable<Integer> {
  private final Session session;

  @Parameters(
      paramLabel = "FOLDER",
      arity = "1..*",
      description = "a folder inside the folder lost of a host's cache, or a copy of it")
  List<Path> folders = new ArrayList<>();

  @Option(
      names = "--to",
      required = true,
      paramLabel = "DIR",
      description = "gets a folder for each file, with its slices in the clear and extents.txt")
  Path target = Path.of("");

  @Mixin ClusterOptions cluster = new ClusterOptions();
  @Mixin OutputOption output = new OutputOption();

  FsSalvageCommand(Session session) {
    this.session = session;
  }

  /** One of the files in what {@code fs salvage -o json} prints. */
  record FileView(String folder, long bytes, int damagedSlices) {
    static FileView of(Decrypted file) {
      return new FileView(file.folder().toString(), file.bytes(), file.damagedSlices());
    }

    String line() {
      return folder
          + ": "
          + new ByteSize(bytes).toHuman()
          + (damagedSlices == 0 ? "" : "; extents.txt names the damaged slices");
    }
  }

  @Override
  public Integer call() throws IOException {
    for (Path folder : folders) {
      if (!Files.isDirectory(folder)) {
        throw new KurveException(
            ErrorCode.INVALID_ARGUMENT,
            folder + " is not a folder",
            "name a folder inside the folder lost of a host's cache");
      }
    }
    FileSystems mds = session.servers(cluster).fileSystems();
    SealedLeftovers leftovers =
        new SealedLeftovers(key -> VolumeCommand.call(mds.unwrapKey(key)), target);
    List<FileView> files = new ArrayList<>();
    for (Path folder : folders) {
      leftovers.decrypt(folder).forEach(file -> files.add(FileView.of(file)));
    }
    session.print(
        output,
        Map.of("files", files),
        () ->
            files.isEmpty()
                ? "no data was waiting for its commit"
                : files.stream().map(FileView::line).collect(Collectors.joining("\n")));
    return 0;
  }
}
