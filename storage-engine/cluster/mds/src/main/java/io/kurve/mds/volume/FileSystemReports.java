package io.kurve.mds.volume;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.Provisioning;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * The file system failures that hosts have lately reported. Only this leader's memory has them: a
 * host repeats its report while the failure lasts.
 */
final class FileSystemReports {

  private record Report(String failure, long atNanos) {}

  private final LongSupplier nanoTime;
  private final Map<AttachmentId, Report> reports = new TreeMap<>();

  FileSystemReports(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  void put(AttachmentId attachment, Optional<String> failure) {
    reports.values().removeIf(report -> !isFresh(report));
    failure.ifPresentOrElse(
        text -> reports.put(attachment, new Report(text, nanoTime.getAsLong())),
        () -> reports.remove(attachment));
  }

  Optional<String> of(AttachmentId attachment) {
    return Optional.ofNullable(reports.get(attachment)).filter(this::isFresh).map(Report::failure);
  }

  private boolean isFresh(Report report) {
    return nanoTime.getAsLong() - report.atNanos() < Provisioning.REPORT_HOLDS.toNanos();
  }
}
