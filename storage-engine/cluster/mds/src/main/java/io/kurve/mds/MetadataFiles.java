package io.kurve.mds;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.FaultHandler;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.StoreId;
import io.kurve.core.metadata.DiskCopies.RecoveryNeeds;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.metastore.MetaStore;
import io.kurve.core.time.ThreadEventLoop;
import io.kurve.mds.backup.CopyExport;
import io.kurve.mds.backup.CopyImport;
import io.kurve.mds.backup.MetadataCopy;
import io.kurve.mds.recovery.RecoverySource;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * Copies a cluster's metadata from its store into a file, and back: on the store itself, because
 * who needs it may have no MDS that serves.
 */
public final class MetadataFiles {
  private static final FaultHandler FAULTS =
      (what, cause) -> new AssertionError("the metadata store failed: " + what, cause);

  private MetadataFiles() {}

  /**
   * @param revision that the store had when the copy was made
   */
  public record Summary(ClusterId cluster, long revision, Instant made, int records, long volumes) {
    private static Summary of(MetadataCopy copy) {
      return new Summary(
          copy.cluster().cluster(),
          copy.revision(),
          copy.made(),
          copy.records().size(),
          copy.volumes());
    }
  }

  /**
   * Also while an MDS works on the store.
   *
   * @param store the options of {@code kurve mds} that name it, and the cluster's id
   * @param file a new one; it appears whole or not at all
   */
  public static Summary exportTo(List<String> store, Path file) throws IOException {
    if (Files.exists(file)) {
      throw new KurveException(
          ErrorCode.ALREADY_EXISTS, file + " already exists", "name a new file");
    }
    Export export = export(store);
    write(file, export.copy);
    return export.summary();
  }

  /** An export in memory. */
  public static final class Export {
    private final MetadataCopy copy;

    private Export(MetadataCopy copy) {
      this.copy = copy;
    }

    public Summary summary() {
      return Summary.of(copy);
    }

    public long sizeBytes() {
      return copy.sizeBytes();
    }

    public byte[] content() {
      return copy.encode();
    }
  }

  /** The cluster that the store's options name. */
  public static ClusterId clusterOf(List<String> store) {
    return MdsArguments.store(store).cluster();
  }

  /** As {@link #exportTo}, but not to a file. */
  public static Export export(List<String> store) throws IOException {
    MdsArguments.ClusterStore wanted = MdsArguments.store(store);
    MetastoreOpening opening =
        new MetastoreOpening(wanted.metastore(), wanted.cluster(), Duration.ZERO);
    Path folder = Files.createTempDirectory("kurve-metadata");
    try (ThreadEventLoop loop = new ThreadEventLoop("metadata", FAULTS).start();
        MetaStore opened = opening.openToRead(folder, FAULTS)) {
      opening.check(opened);
      Instant now = InstantSource.system().instant();
      return new Export(
          opening.patiently(() -> CopyExport.read(opened, Tables.codec(), loop, now)));
    } finally {
      delete(folder);
    }
  }

  /**
   * Refused when the store is not empty, or the file of another cluster.
   *
   * @param store as above
   */
  public static Summary importFrom(List<String> store, Path file) throws IOException {
    try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
      return importFrom(
          MdsArguments.store(store),
          file.toString(),
          MetadataCopy.read(file.toString(), in, Tables.codec()));
    }
  }

  /**
   * @param source names the content in errors
   */
  public static Summary importFrom(List<String> store, String source, byte[] content)
      throws IOException {
    return importFrom(
        MdsArguments.store(store), source, MetadataCopy.decode(source, content, Tables.codec()));
  }

  private static Summary importFrom(
      MdsArguments.ClusterStore wanted, String source, MetadataCopy copy) throws IOException {
    ClusterId cluster = copy.cluster().cluster();
    if (!cluster.equals(wanted.cluster())) {
      throw new KurveException(
          ErrorCode.REFUSED,
          source + " belongs to cluster " + cluster + ", not " + wanted.cluster(),
          "name the cluster's own file");
    }
    MetastoreOpening opening = new MetastoreOpening(wanted.metastore(), cluster, Duration.ZERO);
    try (MetaStore opened = opening.open(FAULTS)) {
      // The import is not repeated, so its first call must not be the one that connects.
      var _ = opening.patiently(() -> ClusterBootstrap.find(opened));
      join(CopyImport.run(opened, copy));
    }
    return Summary.of(copy);
  }

  /**
   * What a recovery from a disk's copy needs.
   *
   * @throws KurveException REFUSED if a copyset has no majority among the present stores, unless
   *     that loss is accepted
   */
  public static RecoveryNeeds recoveryNeeds(
      List<Bytes> copy, Set<StoreId> present, boolean acceptLoss) {
    RecoverySource source =
        new RecoverySource("the disks' copy of the metadata", copy, Tables.newImage());
    Optional<String> loss = source.lostMajorities(present);
    if (loss.isPresent() && !acceptLoss) {
      throw new KurveException(
          ErrorCode.REFUSED,
          loss.get(),
          "put the missing disks back, or add --accept-loss; nothing was changed");
    }
    return source.needs(present);
  }

  private static void join(CompletionStage<Void> stage) {
    try {
      var _ = stage.toCompletableFuture().join();
    } catch (CompletionException failed) {
      if (failed.getCause() instanceof KurveException known) {
        throw known;
      }
      throw failed;
    }
  }

  private static void write(Path file, MetadataCopy copy) throws IOException {
    Path beside = file.resolveSibling(file.getFileName() + "." + UUID.randomUUID() + ".new");
    try {
      writeNew(beside, copy);
      Path _ = Files.move(beside, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(beside);
    }
  }

  private static void writeNew(Path file, MetadataCopy copy) throws IOException {
    try (FileChannel out =
        FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      OutputStream buffered = new BufferedOutputStream(Channels.newOutputStream(out));
      copy.write(buffered);
      buffered.flush();
      out.force(true);
    }
  }

  private static void delete(Path folder) throws IOException {
    try (var files = Files.list(folder)) {
      for (Path file : files.toList()) {
        Files.delete(file);
      }
    }
    Files.delete(folder);
  }
}
