package io.kurve.cli.command;

import io.kurve.cli.output.Console;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.RateLimits;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.text.Table;
import io.kurve.core.unit.ByteSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A volume's rate limits on the command line. 0: no limit. */
record LimitView(String name, long iopsLimit, long bandwidthLimitBytes, boolean throttled) {

  /** The options of {@code kurve volume limit}. */
  static final class Options {
    @Option(
        names = "--iops",
        paramLabel = "N",
        description = "requests a second; 0 removes the limit")
    private @Nullable Long iops;

    @Option(
        names = "--bandwidth",
        paramLabel = "SIZE",
        description = "bytes a second, such as 100MiB; 0 removes the limit",
        converter = SizeConverter.class)
    private @Nullable ByteSize bandwidth;

    RateLimits.Update toUpdate(String volume) {
      RateLimits.Update update =
          new RateLimits.Update(
              Optional.ofNullable(iops), Optional.ofNullable(bandwidth).map(ByteSize::bytes));
      if (update.isEmpty()) {
        throw new KurveException(
            ErrorCode.INVALID_ARGUMENT,
            "no limit is given for volume " + volume,
            "give --iops, --bandwidth or both");
      }
      return update;
    }
  }

  static void show(List<VolumeUse> volumes, Console console, OutputOption output) {
    List<LimitView> views = new ArrayList<>();
    Table table = new Table("NAME", "LIMITS", "THROTTLED");
    for (VolumeUse use : volumes) {
      RateLimits limits = use.volume().limits();
      if (limits.isLimited() && use.volume().state() == Volume.State.ACTIVE) {
        views.add(
            new LimitView(
                use.volume().name(), limits.iops(), limits.bytesPerSecond(), use.throttled()));
        table.row(use.volume().name(), limits.toHuman(), use.throttled() ? "yes" : "no");
      }
    }
    console.result(output.json(), Map.of("limits", views), table::toString);
  }
}
