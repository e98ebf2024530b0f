package io.kurve.cli.command;

import io.kurve.backup.BackupId;
import io.kurve.backup.EncryptionKey;
import io.kurve.backup.MetadataCopies;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.unit.Count;
import io.kurve.mds.MetadataFiles;
import io.kurve.playground.Playground;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kurve metadata …}. */
@Command(
    name = "metadata",
    description =
        "Exports a cluster's metadata to a file or a bucket, or imports it into an empty store.",
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true)
public final class MetadataCommand {
  private static final int DEFAULT_KEEP = 10;

  private final Session session;

  public MetadataCommand(Session session) {
    this.session = session;
  }

  record CopyView(
      String file, String cluster, long revision, Instant made, int records, long volumes) {
    static CopyView of(String file, MetadataFiles.Summary copy) {
      return new CopyView(
          file,
          copy.cluster().toString(),
          copy.revision(),
          copy.made(),
          copy.records(),
          copy.volumes());
    }

    String contents() {
      return Count.of(volumes, "volume") + ", " + Count.of(records, "record");
    }
  }

  /** Which store; the options of {@code kurve mds}, or a playground's. */
  public static final class StoreOptions {
    @Option(
        names = "--dir",
        paramLabel = "D",
        description = "the folder of a playground (default: ./playground)")
    @Nullable Path directory;

    @Option(
        names = "--data-dir",
        paramLabel = "DIR",
        description = "the folder of the embedded metadata store, as for `kurve mds`")
    @Nullable String dataDirectory;

    @Option(
        names = "--metastore",
        paramLabel = "etcd:HOST:PORT",
        description = "the etcd members, separated by commas, as for `kurve mds`")
    @Nullable String metastore;

    @Option(names = "--etcd-ca", paramLabel = "FILE", description = "as for `kurve mds`")
    @Nullable String etcdCa;

    @Option(names = "--etcd-cert", paramLabel = "FILE", description = "as for `kurve mds`")
    @Nullable String etcdCertificate;

    @Option(names = "--etcd-key", paramLabel = "FILE", description = "as for `kurve mds`")
    @Nullable String etcdKey;

    @Option(names = "--etcd-login", paramLabel = "FILE", description = "as for `kurve mds`")
    @Nullable String etcdLogin;

    @Option(names = "--etcd-prefix", paramLabel = "TEXT", description = "as for `kurve mds`")
    @Nullable String etcdPrefix;

    @Option(
        names = "--cluster-id",
        paramLabel = "ID",
        description = "the cluster's UUID; not needed for a playground")
    @Nullable String cluster;

    Path playground() {
      return directory == null ? Path.of(ClusterOptions.DEFAULT_PLAYGROUND) : directory;
    }

    List<String> arguments() {
      List<String> arguments = new ArrayList<>();
      add(arguments, "--data-dir", dataDirectory);
      add(arguments, "--metastore", metastore);
      add(arguments, "--etcd-ca", etcdCa);
      add(arguments, "--etcd-cert", etcdCertificate);
      add(arguments, "--etcd-key", etcdKey);
      add(arguments, "--etcd-login", etcdLogin);
      add(arguments, "--etcd-prefix", etcdPrefix);
      add(arguments, "--cluster-id", cluster);
      if (arguments.isEmpty()) {
        return Playground.metastore(playground());
      }
      if (directory != null) {
        throw new KurveException(
            ErrorCode.INVALID_ARGUMENT,
            "--dir names a playground, and " + arguments.getFirst() + " names another store",
            "give only one of them");
      }
      return arguments;
    }

    private static void add(List<String> arguments, String name, @Nullable String value) {
      if (value != null) {
        arguments.addAll(List.of(name, value));
      }
    }
  }

  /** A bucket in place of the file. */
  static final class BucketOptions {
    @Mixin BackupStoreOptions place = new BackupStoreOptions();
    @Mixin EncryptionOption key = new EncryptionOption();

    /**
     * @param hasBucketOption whether the command was given an option of its own that needs a bucket
     */
    Path requireOnly(@Nullable Path file, boolean hasBucketOption) {
      if (file == null || place.isGiven() || key.file != null || hasBucketOption) {
        throw new KurveException(
            ErrorCode.INVALID_ARGUMENT,
            "the metadata needs either a file or a bucket",
            "give FILE, --s3 URL or --folder PATH; only a bucket or a folder takes --encryption-key-file, --keep and --id");
      }
      return file;
    }
  }

  @Command(
      name = "export",
      description = {
        "Writes a consistent snapshot of all of a cluster's metadata to a new file, a bucket or a backup folder.",
        "The command reads the metadata store directly, so it works with or without a"
            + " running MDS. Run it on the machine that has the embedded store, or on one that"
            + " can reach etcd."
      },
      mixinStandardHelpOptions = true)
  int export(
      @Parameters(
              paramLabel = "FILE",
              arity = "0..1",
              description = "the file to create; it must not exist")
          @Nullable Path file,
      @Mixin BucketOptions s3,
      @Option(
              names = "--keep",
              paramLabel = "N",
              description =
                  "the number of this cluster's copies that the bucket keeps (default: "
                      + DEFAULT_KEEP
                      + ")")
          @Nullable Integer keep,
      @Mixin StoreOptions store,
      @Mixin OutputOption output)
      throws IOException {
    CopyView copy =
        file == null && s3.place.isGiven()
            ? exportToBucket(store, s3.place, s3.key.read(), keep == null ? DEFAULT_KEEP : keep)
            : exportToFile(store, s3.requireOnly(file, keep != null));
    session.print(
        output,
        copy,
        () ->
            "%s has the metadata of cluster %s at revision %d: %s"
                .formatted(copy.file(), copy.cluster(), copy.revision(), copy.contents()));
    return 0;
  }

  private static CopyView exportToFile(StoreOptions store, Path file) throws IOException {
    return CopyView.of(file.toString(), MetadataFiles.exportTo(store.arguments(), file));
  }

  private CopyView exportToBucket(
      StoreOptions store, BackupStoreOptions place, Optional<EncryptionKey> key, int keep)
      throws IOException {
    try (BackupStore bucket = place.open(Optional.of(store.playground()), /* changes= */ true)) {
      MetadataFiles.Export export = MetadataFiles.export(store.arguments());
      MetadataCopies.requireFits(export.sizeBytes(), Runtime.getRuntime().maxMemory());
      MetadataCopies.Copy copy =
          new MetadataCopies(bucket.repository(), export.summary().cluster())
              .add(export.content(), key, keep);
      bucket.warnings().forEach(warning -> session.console().progress("warning: " + warning));
      return CopyView.of(bucket.locationOf(copy.key()), export.summary());
    }
  }

  @Command(
      name = "import",
      description = {
        "Imports an export into an empty metadata store, embedded or etcd. The"
            + " export can come from either kind of store.",
        "Stop every MDS of the cluster before the import, and start them afterwards. If"
            + " the cluster has changed since the export, the MDS detects the change and refuses"
            + " to serve."
      },
      mixinStandardHelpOptions = true)
  int importCopy(
      @Parameters(
              paramLabel = "FILE",
              arity = "0..1",
              description = "a file written by `kurve metadata export`")
          @Nullable Path file,
      @Mixin BucketOptions s3,
      @Option(
              names = "--id",
              paramLabel = "ID",
              description = "the copy in the bucket (default: the cluster's newest)")
          @Nullable String id,
      @Mixin StoreOptions store,
      @Mixin OutputOption output)
      throws IOException {
    CopyView copy =
        file == null && s3.place.isGiven()
            ? importFromBucket(
                store, s3.place, s3.key.read(), Optional.ofNullable(id).map(BackupId::new))
            : importFromFile(store, s3.requireOnly(file, id != null));
    session.print(
        output,
        copy,
        () ->
            "the metadata store has cluster %s again, as it was at %s: %s; start its MDS"
                .formatted(copy.cluster(), copy.made(), copy.contents()));
    return 0;
  }

  private static CopyView importFromFile(StoreOptions store, Path file) throws IOException {
    return CopyView.of(file.toString(), MetadataFiles.importFrom(store.arguments(), file));
  }

  private static CopyView importFromBucket(
      StoreOptions store,
      BackupStoreOptions place,
      Optional<EncryptionKey> key,
      Optional<BackupId> id)
      throws IOException {
    try (BackupStore bucket = place.open(Optional.of(store.playground()), /* changes= */ false)) {
      MetadataCopies copies =
          new MetadataCopies(bucket.repository(), MetadataFiles.clusterOf(store.arguments()));
      MetadataCopies.Copy copy = copies.find(id);
      String source = bucket.locationOf(copy.key());
      return CopyView.of(
          source,
          MetadataFiles.importFrom(
              store.arguments(), source, copies.read(copy, key, Runtime.getRuntime().maxMemory())));
    }
  }
}
