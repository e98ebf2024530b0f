package io.kurve.cli.command;

import io.kurve.admin.Connections;
import io.kurve.cli.output.Console;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.Snapshot;
import io.kurve.core.metadata.Snapshots.CloneOrigin;
import io.kurve.core.metadata.Snapshots.NewClone;
import io.kurve.core.metadata.Snapshots.Source;
import io.kurve.core.metadata.SpaceUsage;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.text.Table;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Moment;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The fields of a volume on the command line: as JSON (the components), as text, and as options.
 */
record VolumeView(
    String name,
    long id,
    long sizeBytes,
    int logicalBlockBytes,
    boolean shared,
    String state,
    Instant created,
    long mappedBytes,
    List<AttachmentView> attachments,
    Optional<String> origin,
    Optional<Integer> flattenedPercent,
    Optional<Long> usedBytes,
    Optional<Long> allocatedBytes,
    String pool,
    long iopsLimit,
    long bandwidthLimitBytes,
    Optional<String> masterKey) {

  /** The arguments of {@code kurve volume create}. */
  static final class CreateOptions {
    /** Hosts that share a volume cannot safely write less than a checksum block. */
    private static final int SHARED_BLOCK_BYTES = 4096;

    @Parameters(paramLabel = "NAME", description = "lower-case letters, digits, '-', '_' and '.'")
    private String name = "";

    @Option(
        names = "--size",
        paramLabel = "SIZE",
        description = "such as 64MiB or 1GiB; without a unit: bytes; required without --from",
        converter = SizeConverter.class)
    private @Nullable ByteSize size;

    @Option(
        names = "--from",
        paramLabel = "SOURCE",
        description = "clone this snapshot (VOLUME@NAME) or volume (VOLUME)")
    private @Nullable String from;

    @Option(names = "--snapshot-id", paramLabel = "N", description = SnapshotCommand.ID_HELP)
    private @Nullable Long snapshotId;

    @Option(
        names = "--block-size",
        paramLabel = "512|4096",
        description =
            "the logical block size of the volume's devices; can't be changed later"
                + " (default: 512)",
        converter = SizeConverter.class)
    private @Nullable ByteSize blockSize;

    @Option(
        names = "--shared",
        description = "let several hosts attach the volume at once; sets the block size to 4096")
    private boolean shared;

    @Option(
        names = "--migratable",
        description =
            "for a virtual machine's disk: let two hosts attach the volume at once, and keep the block size 512")
    private boolean migratable;

    @Mixin private PoolOption pool = new PoolOption();

    @Option(
        names = "--master-key",
        paramLabel = "NAME",
        description = "encrypt the volume under this master key; a clone always has its source's")
    private @Nullable String masterKey;

    /** Empty unless the options ask for a clone. */
    Optional<NewClone> toClone(Supplier<SourceLookup> lookup, Console console) {
      if (migratable
          && (shared || (blockSize != null && blockSize.bytes() != Volume.SECTOR_BYTES))) {
        throw invalid(
            "a migratable volume has the block size 512, and at most two hosts",
            "omit --shared and --block-size, or omit --migratable");
      }
      if (snapshotId != null && (from == null || !from.contains("@"))) {
        throw invalid("--snapshot-id is given without a snapshot", "add --from VOLUME@NAME");
      }
      if (from == null) {
        return Optional.empty();
      }
      if (blockSize != null) {
        throw invalid("a clone has the block size of its source", "omit --block-size");
      }
      Optional<Long> bytes =
          Optional.ofNullable(size).map(wanted -> VolumeSizes.rounded(name, wanted, console));
      Source source = source(from, lookup.get());
      return Optional.of(
          new NewClone(
              name,
              source,
              bytes,
              shared ? Optional.of(true) : Optional.empty(),
              Optional.empty(),
              pool.given(),
              migratable));
    }

    private Source source(String text, SourceLookup lookup) {
      if (text.contains("@")) {
        Snapshot snapshot = lookup.snapshot(SnapshotName.parse(text), snapshotId);
        requireSameKey(text, snapshot.masterKey());
        return new Source.OfSnapshot(snapshot.id());
      }
      Volume volume = lookup.info(text);
      requireSameKey(text, volume.masterKey());
      return new Source.OfVolume(volume.id());
    }

    private void requireSameKey(String source, Optional<MasterKeyName> ofSource) {
      if (masterKey().isPresent() && !masterKey().equals(ofSource)) {
        throw invalid(
            "a clone has the encryption of its source, and "
                + source
                + ofSource.map(key -> " has master key " + key).orElse(" is not encrypted"),
            "omit --master-key, or back the source up and restore the backup with this master key");
      }
    }

    private Optional<MasterKeyName> masterKey() {
      return Optional.ofNullable(masterKey).map(MasterKeyName::parse);
    }

    NewVolume toRequest(Console console, Supplier<Connections.Cluster> cluster) {
      if (size == null) {
        throw invalid("volume " + name + " has no size", "give --size, or clone with --from");
      }
      long bytes = VolumeSizes.rounded(name, size, console);
      int wanted = blockSize == null ? 512 : Math.clamp(blockSize.bytes(), 0, Integer.MAX_VALUE);
      if (shared && blockSize != null && wanted != SHARED_BLOCK_BYTES) {
        console.progress(
            "%s gets a block size of %d, not %d, because it is shared"
                .formatted(name, SHARED_BLOCK_BYTES, wanted));
      }
      return new NewVolume(
          name,
          bytes,
          shared ? SHARED_BLOCK_BYTES : wanted,
          shared || migratable,
          pool.existing(cluster),
          masterKey());
    }

    private static KurveException invalid(String text, String cure) {
      return new KurveException(ErrorCode.INVALID_ARGUMENT, text, cure);
    }
  }

  record AttachmentView(long id, String host, Instant since, String state) {
    static AttachmentView of(Attachment attachment) {
      return new AttachmentView(
          attachment.id().value(),
          attachment.host(),
          attachment.since(),
          lower(attachment.state()));
    }
  }

  static VolumeView of(
      Volume volume,
      List<Attachment> attachments,
      Optional<CloneOrigin> origin,
      Optional<SpaceUsage.OfVolume> usage) {
    return new VolumeView(
        volume.name(),
        volume.id().value(),
        volume.sizeBytes(),
        volume.logicalBlockBytes(),
        volume.shared(),
        lower(volume.state()),
        volume.created(),
        volume.mappedBytes(),
        attachments.stream().map(AttachmentView::of).toList(),
        origin.map(CloneOrigin::name),
        origin.flatMap(CloneOrigin::flattenedPercent),
        usage.map(SpaceUsage.OfVolume::heldBytes),
        usage.map(SpaceUsage.OfVolume::allocatedBytes),
        volume.pool(),
        volume.limits().iops(),
        volume.limits().bytesPerSecond(),
        volume.masterKey().map(MasterKeyName::value));
  }

  /** A deleted snapshot has only its volume's name, which after a rollback is this volume's. */
  String originText() {
    return origin
            .map(source -> source.equals(name) ? "an earlier state of " + name : source)
            .orElse("-")
        + flattenedPercent.map(percent -> " (" + percent + " % flattened)").orElse("");
  }

  String info(VolumeUse use) {
    Volume volume = use.volume();
    return new Table("VOLUME", volume.name())
        .row("id", volume.id().value())
        .row("size", new ByteSize(volume.sizeBytes()).toHuman())
        .row("mapped", new ByteSize(volume.mappedBytes()).toHuman())
        .row("used", Details.sizeText(usedBytes))
        .row("allocated", Details.sizeText(allocatedBytes))
        .row("origin", originText())
        .row("pool", pool)
        .row("master key", masterKey.orElse("none (not encrypted)"))
        .row("limits", volume.limits().toHuman() + (use.throttled() ? " (throttled now)" : ""))
        .row("block size", volume.logicalBlockBytes())
        .row(
            "shared",
            volume.isMigratable() ? "by two hosts (migratable)" : volume.shared() ? "yes" : "no")
        .row("state", lower(volume.state()))
        .row("created", Moment.toHuman(volume.created()))
        .row("attached to", hosts(use))
        .toString();
  }

  static String hosts(VolumeUse use) {
    return use.attachments().isEmpty()
        ? "-"
        : use.attachments().stream()
            .map(attachment ->
                attachment.host()
                    + " since "
                    + Moment.toHuman(attachment.since())
                    + (attachment.state() == Attachment.State.OPEN
                        ? ""
                        : " (" + lower(attachment.state()) + ")"))
            .collect(Collectors.joining(", "));
  }

  static String lower(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
