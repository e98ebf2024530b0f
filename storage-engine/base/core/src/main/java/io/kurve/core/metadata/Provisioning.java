package io.kurve.core.metadata;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.VolumeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * What an orchestrator asks of the MDS: volumes with a retention of their own, the hosts that may
 * open them, and the file system that they got. Stages end exceptionally with a {@link
 * KurveException}; NOT_FOUND is also what a deleted volume gets.
 *
 * <p>A change of publications names the epoch that its caller has read, and is REFUSED when there
 * was another change since: so a call that comes late undoes nothing that came after it.
 */
public interface Provisioning {

  /** How long the MDS remembers a report of a file system's failure that is not repeated. */
  Duration REPORT_HOLDS = Duration.ofMinutes(1);

  /**
   * As {@link VolumeAdmin#create}.
   *
   * @param retention how long it can be had back once it is deleted; empty: as the policy says
   */
  CompletionStage<Volume> provision(
      String requestId, VolumeAdmin.NewVolume volume, Optional<Duration> retention);

  CompletionStage<Provisioned> provisioned(VolumeId volume);

  /** All that are not deleted, by id. */
  CompletionStage<List<Provisioned>> allProvisioned();

  /** The size of the largest volume that could be made now, in bytes. */
  CompletionStage<Long> room();

  /**
   * Lets a host open the volume; from then on no host without a publication can. The same again
   * gives the same publication.
   *
   * <p>ALREADY_EXISTS when the host has one of another kind, ATTACHED_ELSEWHERE when another host
   * is in the way, IN_USE while one that had it is being fenced, NO_SPACE at the host's limit.
   *
   * @param hostLimit publications that one host may have
   */
  CompletionStage<Publication> publish(
      VolumeId volume, long epoch, String host, Access access, int hostLimit);

  /**
   * Ends when the host can't open the volume any more and no copyset admits an attachment of it;
   * UNAVAILABLE names the copyset that holds this up.
   *
   * @param host empty: all
   */
  CompletionStage<Void> unpublish(VolumeId volume, long epoch, Optional<String> host);

  /**
   * Records the file system: before it is made, and once more when it is whole. ALREADY_EXISTS when
   * another is on record, or when this one is whole and is said not to be.
   *
   * @param attachment through which it is made; FENCED unless it holds the volume
   */
  CompletionStage<Void> recordFileSystem(
      VolumeId volume, AttachmentId attachment, Volume.Formatted fileSystem, boolean whole);

  /**
   * Says whether the mounted file system has failed. The MDS only shows this, and does not store
   * it.
   *
   * @param attachment through which it is mounted; FENCED unless it holds the volume
   * @param failure what has happened; empty: it works again
   */
  default CompletionStage<Void> reportFileSystem(
      VolumeId volume, AttachmentId attachment, Optional<String> failure) {
    return CompletableFuture.failedStage(
        new KurveException(
            ErrorCode.UNSUPPORTED, "this service takes no reports of file systems", "upgrade it"));
  }

  /** Replaces the list of claims. The MDS only shows the list, and does not store it. */
  default CompletionStage<Void> announceClaims(List<Claim> claims) {
    return withoutClaims();
  }

  /** With the volumes' current ids. */
  default CompletionStage<Claim.Listing> claims() {
    return withoutClaims();
  }

  /** At most {@code limit} records in the order of their keys, from {@code fromKey} inclusive. */
  default CompletionStage<List<SavedClaim>> savedClaims(String fromKey, int limit) {
    return withoutClaims();
  }

  /**
   * Stores and removes records in one transaction. A call without any ends a round over all claims.
   * UNSUPPORTED below cluster format 4.
   */
  default CompletionStage<Void> saveClaims(List<SavedClaim> changed, List<String> removedKeys) {
    return withoutClaims();
  }

  private static <T> CompletionStage<T> withoutClaims() {
    return CompletableFuture.failedStage(
        new KurveException(ErrorCode.UNSUPPORTED, "this service knows no claims", "upgrade it"));
  }

  /**
   * @param manyHosts other hosts may have the volume too, if they say the same
   */
  record Access(boolean readOnly, boolean manyHosts) {}

  /**
   * @param id of the volume's publications no other ever has it
   */
  record Publication(long id, String host, Access access) {}

  /**
   * @param fileSystemBegun the volume's file system is on record, but not known to be whole: it was
   *     never mounted
   * @param epoch raised by each change of its publications; 0: it never had one
   * @param fileSystemFailure as a host that has the volume reports it, with the host's name
   * @param firstId the id for handles: unlike the volume's current id, no rollback changes it
   */
  record Provisioned(
      VolumeAdmin.VolumeUse use,
      Optional<Duration> retention,
      boolean fileSystemBegun,
      long epoch,
      List<Publication> publications,
      Optional<String> fileSystemFailure,
      VolumeId firstId) {

    public Provisioned {
      publications = List.copyOf(publications);
    }

    /** A volume that was never rolled back. */
    public Provisioned(
        VolumeAdmin.VolumeUse use,
        Optional<Duration> retention,
        boolean fileSystemBegun,
        long epoch,
        List<Publication> publications,
        Optional<String> fileSystemFailure) {
      this(
          use,
          retention,
          fileSystemBegun,
          epoch,
          publications,
          fileSystemFailure,
          use.volume().id());
    }

    public Provisioned(
        VolumeAdmin.VolumeUse use,
        Optional<Duration> retention,
        boolean fileSystemBegun,
        long epoch,
        List<Publication> publications) {
      this(use, retention, fileSystemBegun, epoch, publications, Optional.empty());
    }

    public Volume volume() {
      return use.volume();
    }

    public Optional<Publication> publicationOf(String host) {
      return publications.stream().filter(one -> one.host().equals(host)).findFirst();
    }
  }
}
