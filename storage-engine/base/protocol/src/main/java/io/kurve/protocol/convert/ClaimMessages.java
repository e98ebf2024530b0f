package io.kurve.protocol.convert;

import io.kurve.core.metadata.Claim;
import io.kurve.core.metadata.SavedClaim;
import io.kurve.protocol.v1.ClaimList;
import io.kurve.protocol.v1.SavedClaimList;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The claims that the operator announces. */
public final class ClaimMessages {

  private ClaimMessages() {}

  public static ClaimList listing(Claim.Listing listing) {
    ClaimList.Builder list = ClaimList.newBuilder();
    listing.age().ifPresent(age -> list.setAgeMillis(age.toMillis()));
    for (Claim claim : listing.claims()) {
      list.addClaims(
          ClaimList.Claim.newBuilder()
              .setVolumeId(claim.volume().value())
              .setNamespace(claim.namespace())
              .setName(claim.name())
              .addAllBackups(claim.backups().stream().map(ClaimMessages::backup).toList()));
    }
    return list.build();
  }

  public static Claim.Listing listing(ClaimList list) {
    List<Claim> claims =
        list.getClaimsList().stream()
            .map(claim ->
                new Claim(
                    Ids.volume(claim.getVolumeId()),
                    claim.getNamespace(),
                    claim.getName(),
                    claim.getBackupsList().stream().map(ClaimMessages::backup).toList()))
            .toList();
    return new Claim.Listing(
        claims,
        list.hasAgeMillis()
            ? Optional.of(Duration.ofMillis(list.getAgeMillis()))
            : Optional.empty());
  }

  private static ClaimList.Backup backup(Claim.Backup backup) {
    ClaimList.Backup.Builder message = ClaimList.Backup.newBuilder().setSchedule(backup.schedule());
    backup.lastSuccess().map(PlaceMessages::moment).ifPresent(message::setLastSuccess);
    backup.problem().ifPresent(message::setProblem);
    return message.build();
  }

  private static Claim.Backup backup(ClaimList.Backup message) {
    return new Claim.Backup(
        message.getSchedule(),
        message.hasLastSuccess()
            ? Optional.of(PlaceMessages.moment(message.getLastSuccess()))
            : Optional.empty(),
        message.hasProblem() ? Optional.of(message.getProblem()) : Optional.empty());
  }

  public static SavedClaimList saved(List<SavedClaim> claims) {
    SavedClaimList.Builder list = SavedClaimList.newBuilder();
    for (SavedClaim claim : claims) {
      list.addClaims(
          SavedClaimList.Entry.newBuilder()
              .setSnapshot(claim.kind() == SavedClaim.Kind.SNAPSHOT)
              .setNamespace(claim.namespace())
              .setName(claim.name())
              .setStamp(claim.stamp())
              .setReserved(claim.reserved())
              .setDetails(claim.details()));
    }
    return list.build();
  }

  public static List<SavedClaim> saved(SavedClaimList list) {
    return list.getClaimsList().stream()
        .map(in ->
            new SavedClaim(
                in.getSnapshot() ? SavedClaim.Kind.SNAPSHOT : SavedClaim.Kind.VOLUME,
                in.getNamespace(),
                in.getName(),
                in.getStamp(),
                in.getReserved(),
                in.getDetails()))
        .toList();
  }
}
