package io.kurve.protocol.convert;

import io.kurve.core.failure.BucketFault;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.HostReport;
import io.kurve.core.metadata.HostReport.CacheOff;
import io.kurve.core.metadata.HostReport.LostWrites;
import io.kurve.core.metadata.HostReport.StoreWait;
import io.kurve.protocol.v1.NoticeList;
import io.kurve.protocol.v1.ReportHostRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** What volume hosts report about their file systems, and the notices that follow from it. */
public final class HostReportMessages {
  private HostReportMessages() {}

  public static ReportHostRequest report(HostReport report) {
    ReportHostRequest.Builder request =
        ReportHostRequest.newBuilder().setHost(report.host()).setCacheFolder(report.cacheFolder());
    report.cacheOff().ifPresent(off -> request.setCacheOff(cacheOff(off)));
    report.waits().forEach((name, wait) -> request.putWaits(name, storeWait(wait)));
    report.lost().forEach((name, lost) -> request.putLost(name, lost(lost)));
    return request.build();
  }

  public static HostReport report(ReportHostRequest request) {
    Map<String, StoreWait> waits = new TreeMap<>();
    request.getWaitsMap().forEach((name, wait) -> waits.put(name, storeWait(wait)));
    Map<String, LostWrites> lost = new TreeMap<>();
    request.getLostMap().forEach((name, writes) -> lost.put(name, lost(writes)));
    return new HostReport(
        request.getHost(),
        request.getCacheFolder(),
        request.hasCacheOff() ? Optional.of(cacheOff(request.getCacheOff())) : Optional.empty(),
        waits,
        lost);
  }

  public static NoticeList notices(List<Reason> notices) {
    return NoticeList.newBuilder()
        .addAllNotices(notices.stream().map(InspectionMessages::reason).toList())
        .build();
  }

  public static List<Reason> notices(NoticeList list) {
    return list.getNoticesList().stream().map(InspectionMessages::reason).toList();
  }

  private static ReportHostRequest.CacheOff cacheOff(CacheOff off) {
    return ReportHostRequest.CacheOff.newBuilder()
        .setAvailableBytes(off.availableBytes())
        .setMarginBytes(off.marginBytes())
        .setMarginPercent(off.marginPercent())
        .setFull(off.full())
        .addAllFileSystems(off.fileSystems())
        .build();
  }

  private static CacheOff cacheOff(ReportHostRequest.CacheOff off) {
    return new CacheOff(
        size(off.getAvailableBytes()),
        size(off.getMarginBytes()),
        off.getMarginPercent(),
        off.getFull(),
        off.getFileSystemsList());
  }

  private static ReportHostRequest.StoreWait storeWait(StoreWait wait) {
    ReportHostRequest.StoreWait.Builder message =
        ReportHostRequest.StoreWait.newBuilder().setMillis(wait.duration().toMillis());
    wait.failure()
        .ifPresent(failure ->
            message.setFailure(
                ReportHostRequest.Failure.newBuilder()
                    .setUnavailable(failure.fault().equals(Optional.of(BucketFault.UNAVAILABLE)))
                    .setDenied(failure.fault().equals(Optional.of(BucketFault.DENIED)))
                    .setText(failure.text())
                    .setRemedy(failure.remedy())));
    return message.build();
  }

  private static StoreWait storeWait(ReportHostRequest.StoreWait wait) {
    ReportHostRequest.Failure failure = wait.getFailure();
    return new StoreWait(
        Duration.ofMillis(wait.getMillis()),
        wait.hasFailure()
            ? Optional.of(
                new HostReport.Failure(fault(failure), failure.getText(), failure.getRemedy()))
            : Optional.empty());
  }

  private static Optional<BucketFault> fault(ReportHostRequest.Failure failure) {
    if (failure.getUnavailable()) {
      return Optional.of(BucketFault.UNAVAILABLE);
    }
    return failure.getDenied() ? Optional.of(BucketFault.DENIED) : Optional.empty();
  }

  private static ReportHostRequest.LostWrites lost(LostWrites lost) {
    return ReportHostRequest.LostWrites.newBuilder()
        .setFiles(lost.files())
        .setBytes(lost.bytes())
        .build();
  }

  private static LostWrites lost(ReportHostRequest.LostWrites lost) {
    return new LostWrites(lost.getFiles(), size(lost.getBytes()));
  }

  private static long size(long bytes) {
    if (bytes < 0) {
      throw new BadMessage("a host reports a size of 8 EiB or more");
    }
    return bytes;
  }
}
