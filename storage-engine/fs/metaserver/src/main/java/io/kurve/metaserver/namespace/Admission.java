package io.kurve.metaserver.namespace;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.Errno;
import io.kurve.core.security.DataKey;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.Evict;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.GetKeys;
import io.kurve.fsprotocol.v1.Keys;
import io.kurve.fsprotocol.v1.OpenSession;
import io.kurve.fsprotocol.v1.Publication;
import io.kurve.fsprotocol.v1.Publish;
import io.kurve.fsprotocol.v1.Renew;
import io.kurve.fsprotocol.v1.SessionState;
import io.kurve.fsprotocol.v1.Sessions;
import io.kurve.fsprotocol.v1.Unpublish;
import io.kurve.metaserver.records.Key;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.SliceIds;
import io.kurve.metaserver.records.SliceKey;
import io.kurve.metaserver.records.Table;
import io.kurve.metaserver.records.v1.SessionRecord;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Who may use the file system: publications, sessions and fences. Session ids are never reused, so
 * deleting a session's record fences it for ever.
 *
 * @param orphansMayGo runs when a session may have let go of orphans
 */
record Admission(Records records, Liveness liveness, Runnable orphansMayGo) {
  /** Small enough that one transaction can fence all sessions and free their slots. */
  private static final int SESSIONS = 512;

  FileReply.Builder open(OpenSession mount) {
    requireName(mount.getHostBytes());
    requireName(mount.getBootIdBytes());
    requireName(mount.getMountIdBytes());
    Optional<Publication> publication = publicationOf(mount.getHostBytes());
    List<SessionRecord> sessions = records.sessions();
    for (SessionRecord session : sessions) {
      if (session.getMount().equals(mount)) {
        return FileReply.newBuilder().setSession(session.getId());
      }
    }
    requireAdmitted(publication);
    List<SessionRecord> earlierBoots =
        sessions.stream()
            .filter(session -> session.getMount().getHost().equals(mount.getHost()))
            .filter(session -> !session.getMount().getBootId().equals(mount.getBootId()))
            .toList();
    Refusals.when(Errno.EUSERS, sessions.size() - earlierBoots.size() >= SESSIONS);

    // Files can be deleted only through a session.
    records.transaction().useReserve();
    earlierBoots.forEach(this::fence);
    long id = records.header().getLastSession() + 1;
    records.header().setLastSession(id);
    records.save(
        SessionRecord.newBuilder()
            .setId(id)
            .setMount(mount)
            .setReadOnly(publication.map(Publication::getReadOnly).orElse(false))
            .setOpenedAt(records.nextPosition())
            .build());
    records.transaction().whenApplied(() -> liveness.heardFrom(id));
    return FileReply.newBuilder().setSession(id);
  }

  /** Only a host that may mount gets keys (S8). */
  FileReply.Builder keys(GetKeys request) {
    requireName(request.getHostBytes());
    requireAdmitted(publicationOf(request.getHostBytes()));
    DataKey key = new SliceKey(records).find().orElseThrow(() -> Refusals.of(Errno.ENOENT));
    return FileReply.newBuilder()
        .setKeys(Keys.newBuilder().setSlices(ByteString.copyFrom(key.bytes())));
  }

  private void requireAdmitted(Optional<Publication> publication) {
    Refusals.when(Errno.EACCES, publication.isEmpty() && records.header().getEverPublished());
  }

  void renew(SessionRecord session, Renew renew) {
    Refusals.when(
        Errno.EINVAL,
        Long.compareUnsigned(renew.getSeenPosition(), records.transaction().position()) > 0
            || renew.getSettledBelow() < 0);
    // Stored, because the sweep deletes on this promise and a later metaserver must enforce it.
    long settledBelow = Math.min(renew.getSettledBelow(), SliceIds.end(records));
    if (settledBelow > session.getSettledBelow()) {
      records.transaction().useReserve();
      records.save(session.toBuilder().setSettledBelow(settledBelow).build());
    }
    records.transaction().whenApplied(() -> liveness.renewed(session.getId(), renew));
    records.transaction().whenApplied(orphansMayGo);
  }

  /** The mark is durable before the session gets its first lease (F41). */
  FileReply.Builder watch(SessionRecord session) {
    Refusals.unless(Errno.ENOSYS, records.allowsLeases());
    if (!session.getUsesLeases()) {
      records.transaction().useReserve();
      records.save(session.toBuilder().setUsesLeases(true).build());
    }
    return FileReply.newBuilder();
  }

  void close(SessionRecord session) {
    long id = session.getId();
    records.transaction().useReserve();
    records.delete(Table.SESSIONS.key(id));
    records.scan(Table.SLOTS.key(id), FileLimits.SLOTS).forEach(slot -> records.delete(slot.key()));
    records.header().setCreditBytes(records.header().getCreditBytes() - session.getCreditBytes());
    records.transaction().whenApplied(() -> liveness.forget(id));
    records.transaction().whenApplied(orphansMayGo);
  }

  void fence(SessionRecord session) {
    close(session);
    if (session.getHasSliceIds()) {
      records.header().setSweepWanted(true);
    }
    if (session.getUsesLeases()) {
      records.header().setFencedLeaseHolder(true);
    }
  }

  FileReply.Builder evict(Evict evict) {
    Predicate<SessionRecord> chosen =
        switch (evict.getTargetCase()) {
          case SESSION -> session -> session.getId() == evict.getSession();
          case HOST -> session -> session.getMount().getHost().equals(evict.getHost());
          case TARGET_NOT_SET -> throw Refusals.of(Errno.EINVAL);
        };
    List<SessionRecord> evicted = records.sessions().stream().filter(chosen).toList();
    evicted.forEach(this::fence);
    return FileReply.newBuilder().setSessions(describe(evicted));
  }

  FileReply.Builder publish(Publish publish) {
    Publication wanted = publish.getPublication();
    requireName(wanted.getHostBytes());
    requireEpoch(publish.getEpoch());
    Optional<Publication> existing = publicationOf(wanted.getHostBytes());
    Refusals.when(
        Errno.EEXIST, existing.isPresent() && existing.get().getReadOnly() != wanted.getReadOnly());
    Refusals.when(Errno.EUSERS, existing.isEmpty() && publications().size() >= SESSIONS);

    records.put(publicationKey(wanted.getHostBytes()), wanted);
    records.header().setEverPublished(true);
    return inNextEpoch();
  }

  FileReply.Builder unpublish(Unpublish unpublish) {
    requireEpoch(unpublish.getEpoch());
    Predicate<String> chosen =
        host -> unpublish.getHost().isEmpty() || unpublish.getHost().equals(host);
    publications().stream()
        .filter(publication -> chosen.test(publication.getHost()))
        .forEach(publication -> records.delete(publicationKey(publication.getHostBytes())));
    records.sessions().stream()
        .filter(session -> chosen.test(session.getMount().getHost()))
        .forEach(this::fence);
    return inNextEpoch();
  }

  private void requireEpoch(long epoch) {
    Refusals.unless(Errno.ESTALE, epoch == records.header().getPublicationEpoch());
  }

  private FileReply.Builder inNextEpoch() {
    records.transaction().useReserve();
    records.header().setPublicationEpoch(records.header().getPublicationEpoch() + 1);
    return list();
  }

  FileReply.Builder list() {
    return FileReply.newBuilder().setSessions(describe(records.sessions()));
  }

  private Sessions.Builder describe(List<SessionRecord> sessions) {
    Sessions.Builder described =
        Sessions.newBuilder()
            .setEpoch(records.header().getPublicationEpoch())
            .addAllPublications(publications());
    for (SessionRecord session : sessions) {
      described.addSessions(
          SessionState.newBuilder()
              .setId(session.getId())
              .setHost(session.getMount().getHost())
              .setUnresponsiveMillis(liveness.unresponsiveFor(session.getId()).toMillis()));
    }
    return described;
  }

  private List<Publication> publications() {
    return records.all(Table.PUBLICATIONS, Publication.parser());
  }

  private Optional<Publication> publicationOf(ByteString host) {
    return records.get(publicationKey(host), Publication.parser());
  }

  private static Key publicationKey(ByteString host) {
    return Table.PUBLICATIONS.key().and(host);
  }

  private static void requireName(ByteString name) {
    Refusals.when(Errno.EINVAL, name.isEmpty() || name.size() > FileLimits.NAME_BYTES);
  }
}
