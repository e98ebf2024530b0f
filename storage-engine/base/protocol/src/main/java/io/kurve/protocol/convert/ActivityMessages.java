package io.kurve.protocol.convert;

import static io.kurve.protocol.convert.Ids.checked;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterInspection.Activity;
import io.kurve.core.metadata.IoLoad;
import io.kurve.core.metadata.Rebuild;
import io.kurve.protocol.v1.ActivityReply;
import io.kurve.protocol.v1.IoLoadRecord;
import io.kurve.protocol.v1.RebuildRecord;
import io.kurve.protocol.v1.RenewRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongFunction;

/** The load of volumes and the progress of a rebuild. */
public final class ActivityMessages {

  private ActivityMessages() {}

  public static RenewRequest renew(
      String host, List<AttachmentId> attachments, Map<AttachmentId, IoLoad> loads) {
    RenewRequest.Builder request = RenewRequest.newBuilder().setHost(host);
    attachments.forEach(attachment -> request.addAttachmentIds(attachment.value()));
    new TreeMap<>(loads).forEach((id, load) -> request.addLoads(load(id.value(), load)));
    return request.build();
  }

  public static Map<AttachmentId, IoLoad> loads(RenewRequest request) {
    return loads(request.getLoadsList(), Ids::attachment);
  }

  public static ActivityReply activity(Activity activity) {
    ActivityReply.Builder reply =
        ActivityReply.newBuilder()
            .setRebuild(rebuild(activity.rebuild()))
            .putAllReservedBytes(activity.reservedBytes());
    new TreeMap<>(activity.loads()).forEach((id, load) -> reply.addLoads(load(id.value(), load)));
    return reply.build();
  }

  public static Activity activity(ActivityReply reply) {
    Map<VolumeId, IoLoad> loads = loads(reply.getLoadsList(), Ids::volume);
    return new Activity(loads, rebuild(reply.getRebuild()), reply.getReservedBytesMap());
  }

  private static IoLoadRecord load(long id, IoLoad load) {
    return IoLoadRecord.newBuilder()
        .setId(id)
        .setReads(flow(load.reads()))
        .setWrites(flow(load.writes()))
        .setThrottled(load.throttled())
        .setLongestWaitMillis(load.longestWait().toMillis())
        .build();
  }

  private static <K> Map<K, IoLoad> loads(List<IoLoadRecord> records, LongFunction<K> id) {
    Map<K, IoLoad> loads = new HashMap<>();
    for (IoLoadRecord record : records) {
      loads.put(
          id.apply(record.getId()),
          new IoLoad(
              flow(record.getReads()),
              flow(record.getWrites()),
              Duration.ofMillis(record.getLongestWaitMillis()),
              record.getThrottled()));
    }
    return loads;
  }

  private static IoLoadRecord.Flow flow(IoLoad.Flow flow) {
    return IoLoadRecord.Flow.newBuilder()
        .setRequestsPerSecond(flow.requestsPerSecond())
        .setBytesPerSecond(flow.bytesPerSecond())
        .setMeanLatencySeconds(flow.meanLatencySeconds())
        .build();
  }

  private static IoLoad.Flow flow(IoLoadRecord.Flow flow) {
    return checked(() ->
        new IoLoad.Flow(
            flow.getRequestsPerSecond(), flow.getBytesPerSecond(), flow.getMeanLatencySeconds()));
  }

  private static RebuildRecord rebuild(Rebuild rebuild) {
    RebuildRecord.Builder record =
        RebuildRecord.newBuilder()
            .setDone(rebuild.done())
            .setLeft(rebuild.left())
            .setStuck(rebuild.stuck())
            .setCopiedBytes(rebuild.copiedBytes())
            .setBytesPerSecond(rebuild.bytesPerSecond());
    rebuild.timeLeft().ifPresent(left -> record.setMillisLeft(left.toMillis()));
    for (Rebuild.Move move : rebuild.running()) {
      record.addRunning(
          RebuildRecord.Move.newBuilder()
              .setCopysetId(move.copyset().value())
              .setFromChunkserverId(move.from().value())
              .setToChunkserverId(move.to().value())
              .setWhy(move.why())
              .setSince(PlaceMessages.moment(move.since())));
    }
    return record.build();
  }

  private static Rebuild rebuild(RebuildRecord record) {
    return new Rebuild(
        record.getDone(),
        record.getLeft(),
        record.getStuck(),
        record.getCopiedBytes(),
        record.getBytesPerSecond(),
        record.hasMillisLeft()
            ? Optional.of(Duration.ofMillis(record.getMillisLeft()))
            : Optional.empty(),
        record.getRunningList().stream()
            .map(move ->
                new Rebuild.Move(
                    Ids.copyset(move.getCopysetId()),
                    Ids.chunkserver(move.getFromChunkserverId()),
                    Ids.chunkserver(move.getToChunkserverId()),
                    move.getWhy(),
                    PlaceMessages.moment(move.getSince())))
            .toList());
  }
}
