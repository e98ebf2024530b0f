package io.kurve.cli.command;

import io.kurve.cli.output.Console;
import io.kurve.cli.output.Table;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.unit.ByteSize;
import io.kurve.core.unit.Moment;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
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
    List<AttachmentView> attachments) {

  /** The arguments of {@code kurve volume create}. */
  static final class CreateOptions {
    /** Hosts that share a volume cannot safely write less than a checksum block. */
    private static final int SHARED_BLOCK_BYTES = 4096;

    @Parameters(paramLabel = "NAME", description = "lower-case letters, digits, '-', '_' and '.'")
    private String name = "";

    @Option(
        names = "--size",
        required = true,
        paramLabel = "SIZE",
        description = "such as 64MiB or 1GiB; without a unit: bytes",
        converter = SizeConverter.class)
    private ByteSize size = new ByteSize(0);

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

    NewVolume toRequest(Console console) {
      long bytes = VolumeSizes.rounded(name, size, console);
      int wanted = blockSize == null ? 512 : Math.clamp(blockSize.bytes(), 0, Integer.MAX_VALUE);
      if (shared && blockSize != null && wanted != SHARED_BLOCK_BYTES) {
        console.progress(
            "%s gets a block size of %d, not %d, because it is shared"
                .formatted(name, SHARED_BLOCK_BYTES, wanted));
      }
      return new NewVolume(name, bytes, shared ? SHARED_BLOCK_BYTES : wanted, shared);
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

  static VolumeView of(VolumeUse use) {
    return of(use.volume(), use.attachments());
  }

  static VolumeView of(Volume volume, List<Attachment> attachments) {
    return new VolumeView(
        volume.name(),
        volume.id().value(),
        volume.sizeBytes(),
        volume.logicalBlockBytes(),
        volume.shared(),
        lower(volume.state()),
        volume.created(),
        volume.mappedBytes(),
        attachments.stream().map(AttachmentView::of).toList());
  }

  static String info(VolumeUse use) {
    Volume volume = use.volume();
    return new Table("VOLUME", volume.name())
        .row("id", volume.id().value())
        .row("size", new ByteSize(volume.sizeBytes()).toHuman())
        .row("mapped", new ByteSize(volume.mappedBytes()).toHuman())
        .row("block size", volume.logicalBlockBytes())
        .row("shared", volume.shared() ? "yes" : "no")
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
