package io.kurve.protocol.convert;

import static io.kurve.protocol.convert.Ids.checked;

import io.kurve.core.metadata.ScrubPolicy;
import io.kurve.core.metadata.ScrubStatus;
import io.kurve.protocol.v1.ChangeScrubPolicyRequest;
import io.kurve.protocol.v1.ScrubPolicyInfo;
import io.kurve.protocol.v1.ScrubStatusReply;
import java.time.Duration;
import java.util.Optional;

/** The scrub's policy and status. */
public final class ScrubMessages {
  private ScrubMessages() {}

  public static ScrubPolicyInfo policy(ScrubPolicy policy) {
    return ScrubPolicyInfo.newBuilder()
        .setIntervalMillis(policy.interval().toMillis())
        .setBytesPerSecond(policy.bytesPerSecond())
        .build();
  }

  public static ScrubPolicy policy(ScrubPolicyInfo info) {
    return checked(() ->
        new ScrubPolicy(Duration.ofMillis(info.getIntervalMillis()), info.getBytesPerSecond()));
  }

  public static ChangeScrubPolicyRequest change(ScrubPolicy.Change change) {
    ChangeScrubPolicyRequest.Builder request = ChangeScrubPolicyRequest.newBuilder();
    change.interval().map(Duration::toMillis).ifPresent(request::setIntervalMillis);
    change.bytesPerSecond().ifPresent(request::setBytesPerSecond);
    return request.build();
  }

  public static ScrubPolicy.Change change(ChangeScrubPolicyRequest request) {
    return checked(() ->
        new ScrubPolicy.Change(
            ifSet(request.hasIntervalMillis(), Duration.ofMillis(request.getIntervalMillis())),
            ifSet(request.hasBytesPerSecond(), request.getBytesPerSecond())));
  }

  public static ScrubStatusReply status(ScrubStatus status) {
    return ScrubStatusReply.newBuilder()
        .setPolicy(policy(status.policy()))
        .setComparesReplicas(status.comparesReplicas())
        .addAllDisks(status.disks().stream().map(ScrubMessages::disk).toList())
        .addAllProblems(status.problems().stream().map(InspectionMessages::reason).toList())
        .addAllNotices(status.notices().stream().map(InspectionMessages::reason).toList())
        .build();
  }

  public static ScrubStatus status(ScrubStatusReply reply) {
    return new ScrubStatus(
        policy(reply.getPolicy()),
        reply.getComparesReplicas(),
        reply.getDisksList().stream().map(ScrubMessages::disk).toList(),
        reply.getProblemsList().stream().map(InspectionMessages::reason).toList(),
        reply.getNoticesList().stream().map(InspectionMessages::reason).toList());
  }

  private static ScrubStatusReply.OfDisk disk(ScrubStatus.OfDisk disk) {
    ScrubStatus.Counts counts = disk.counts();
    ScrubStatusReply.OfDisk.Builder out =
        ScrubStatusReply.OfDisk.newBuilder()
            .setChunkserverId(disk.id().value())
            .setServer(disk.server())
            .setDiskName(disk.diskName())
            .setReadBytes(counts.readBytes())
            .setSkippedComparisons(counts.skippedComparisons())
            .setRepairedBlocks(counts.repairedBlocks())
            .setWaitingBlocks(counts.waitingBlocks())
            .setLostBlocks(counts.lostBlocks())
            .setDifferingChunks(counts.differingChunks());
    disk.pass().map(ScrubStatus.Pass::percent).ifPresent(out::setPercent);
    disk.pass().flatMap(ScrubStatus.Pass::waitsFor).ifPresent(out::setWaitsFor);
    disk.lastFinished().map(PlaceMessages::moment).ifPresent(out::setLastFinished);
    disk.nextStart().map(PlaceMessages::moment).ifPresent(out::setNextStart);
    return out.build();
  }

  private static ScrubStatus.OfDisk disk(ScrubStatusReply.OfDisk in) {
    return new ScrubStatus.OfDisk(
        Ids.chunkserver(in.getChunkserverId()),
        in.getServer(),
        in.getDiskName(),
        ifSet(
            in.hasPercent(),
            new ScrubStatus.Pass(in.getPercent(), ifSet(in.hasWaitsFor(), in.getWaitsFor()))),
        ifSet(in.hasLastFinished(), in.getLastFinished()).map(PlaceMessages::moment),
        ifSet(in.hasNextStart(), in.getNextStart()).map(PlaceMessages::moment),
        new ScrubStatus.Counts(
            in.getReadBytes(),
            in.getSkippedComparisons(),
            in.getRepairedBlocks(),
            in.getWaitingBlocks(),
            in.getLostBlocks(),
            in.getDifferingChunks()));
  }

  private static <T> Optional<T> ifSet(boolean set, T value) {
    return set ? Optional.of(value) : Optional.empty();
  }
}
