package io.kurve.protocol.convert;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.RateLimits;
import io.kurve.core.metadata.Renewal;
import io.kurve.protocol.v1.AttachmentIds;
import io.kurve.protocol.v1.LimitVolumeRequest;
import io.kurve.protocol.v1.RateLimitsRecord;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Rate limits, and the reply to a renewal, which carries them. */
public final class RateLimitMessages {
  private RateLimitMessages() {}

  static RateLimitsRecord limits(RateLimits limits) {
    return RateLimitsRecord.newBuilder()
        .setIops(limits.iops())
        .setBytesPerSecond(limits.bytesPerSecond())
        .build();
  }

  static RateLimits limits(RateLimitsRecord record) {
    return Ids.checked(() -> new RateLimits(record.getIops(), record.getBytesPerSecond()));
  }

  public static LimitVolumeRequest update(VolumeId volume, RateLimits.Update update) {
    LimitVolumeRequest.Builder request = LimitVolumeRequest.newBuilder().setId(volume.value());
    update.iops().ifPresent(request::setIops);
    update.bytesPerSecond().ifPresent(request::setBytesPerSecond);
    return request.build();
  }

  public static RateLimits.Update update(LimitVolumeRequest request) {
    return new RateLimits.Update(
        request.hasIops() ? Optional.of(request.getIops()) : Optional.empty(),
        request.hasBytesPerSecond() ? Optional.of(request.getBytesPerSecond()) : Optional.empty());
  }

  public static AttachmentIds renewed(Renewal.Reply reply) {
    AttachmentIds.Builder message = AttachmentIds.newBuilder();
    reply.fenced().forEach(id -> message.addIds(id.value()));
    reply.limits().forEach((id, limits) -> message.putLimits(id.value(), limits(limits)));
    return message.addAllLocalDiskIds(PlaceMessages.diskIds(reply.localDisks())).build();
  }

  public static Renewal.Reply renewed(AttachmentIds message) {
    Map<AttachmentId, RateLimits> limits = new TreeMap<>();
    message.getLimitsMap().forEach((id, record) -> limits.put(Ids.attachment(id), limits(record)));
    return new Renewal.Reply(
        message.getIdsList().stream().map(Ids::attachment).toList(),
        limits,
        PlaceMessages.disks(message.getLocalDiskIdsList()));
  }
}
