package io.kurve.protocol.convert;

import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.Provisioning.Publication;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.protocol.v1.AccessRecord;
import io.kurve.protocol.v1.ProvisionRequest;
import io.kurve.protocol.v1.ProvisionedRecord;
import io.kurve.protocol.v1.PublicationRecord;
import java.time.Duration;
import java.util.Optional;

/** Publications and what else an orchestrator keeps of a volume. */
public final class ProvisionMessages {

  private ProvisionMessages() {}

  public static ProvisionRequest provision(
      String requestId, NewVolume volume, Optional<Duration> retention) {
    ProvisionRequest.Builder request =
        ProvisionRequest.newBuilder().setVolume(VolumeMessages.create(requestId, volume));
    retention.ifPresent(time -> request.setRetentionMillis(time.toMillis()));
    return request.build();
  }

  public static Optional<Duration> retention(ProvisionRequest request) {
    return duration(request.hasRetentionMillis(), request.getRetentionMillis());
  }

  public static AccessRecord access(Access access) {
    return AccessRecord.newBuilder()
        .setReadOnly(access.readOnly())
        .setManyHosts(access.manyHosts())
        .build();
  }

  public static Access access(AccessRecord record) {
    return new Access(record.getReadOnly(), record.getManyHosts());
  }

  public static PublicationRecord publication(Publication publication) {
    return PublicationRecord.newBuilder()
        .setId(publication.id())
        .setHost(publication.host())
        .setAccess(access(publication.access()))
        .build();
  }

  public static Publication publication(PublicationRecord record) {
    return new Publication(record.getId(), record.getHost(), access(record.getAccess()));
  }

  public static ProvisionedRecord provisioned(Provisioned volume) {
    ProvisionedRecord.Builder record =
        ProvisionedRecord.newBuilder()
            .setUse(VolumeMessages.use(volume.use()))
            .setFileSystemBegun(volume.fileSystemBegun())
            .setEpoch(volume.epoch());
    volume.retention().ifPresent(time -> record.setRetentionMillis(time.toMillis()));
    volume.fileSystemFailure().ifPresent(record::setFileSystemFailure);
    if (!volume.firstId().equals(volume.volume().id())) {
      record.setFirstVolumeId(volume.firstId().value());
    }
    volume.publications().forEach(one -> record.addPublications(publication(one)));
    return record.build();
  }

  public static Provisioned provisioned(ProvisionedRecord record) {
    VolumeUse use = VolumeMessages.use(record.getUse());
    return new Provisioned(
        use,
        duration(record.hasRetentionMillis(), record.getRetentionMillis()),
        record.getFileSystemBegun(),
        record.getEpoch(),
        record.getPublicationsList().stream().map(ProvisionMessages::publication).toList(),
        record.hasFileSystemFailure()
            ? Optional.of(record.getFileSystemFailure())
            : Optional.empty(),
        record.hasFirstVolumeId() ? Ids.volume(record.getFirstVolumeId()) : use.volume().id());
  }

  private static Optional<Duration> duration(boolean present, long millis) {
    return present ? Optional.of(Duration.ofMillis(millis)) : Optional.empty();
  }
}
