package io.kurve.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The empty objects that say which backups are being read: {@code leases/VOLUME/BACKUP.HOLDER.ID}.
 * A lease's id holds the time of its creation. Keys that may not delete end a lease by adding the
 * same key with {@code .ended}.
 */
final class Leases {
  /** Far longer than the 15 minutes by which S3 lets a client's clock differ. */
  static final Duration LIFE = Duration.ofHours(6);

  private static final String ENDED = ".ended";
  private static final int HOLDER_DIGITS = 16;
  private static final Pattern KEY =
      Pattern.compile(
          "%s/(?<backup>%s)\\.[0-9a-f]+\\.(?<id>%s)(?:\\.ended)?"
              .formatted(BackupName.PART, BackupId.PATTERN, BackupId.PATTERN));

  record Lease(String key, BackupId backup, BackupId id) {
    Instant expiry() {
      return id.time().plus(LIFE);
    }
  }

  private final Repository repository;
  private final String folder;

  Leases(Repository repository) {
    this.repository = repository;
    this.folder = repository.key("leases/");
  }

  /** The holder's leases on the backup, also those of an interrupted command. */
  List<Lease> heldBy(String holder, Catalog.Entry backup) {
    return open(under(prefix(holder, backup)));
  }

  /** The holder's leases on all backups. */
  List<Lease> heldBy(String holder) {
    String part = "." + digest(holder) + ".";
    return open(under(folder)).stream()
        .filter(lease -> lease.key().endsWith(part + lease.id()))
        .toList();
  }

  /** Sorts after the earlier leases, so a listing that misses those finds the new one. */
  Lease add(String holder, Catalog.Entry backup, List<Lease> earlier) {
    BackupId id = repository.newId(earlier.stream().map(Lease::id));
    Lease lease = new Lease(prefix(holder, backup) + id, backup.id(), id);
    repository.put(lease.key(), new byte[0]);
    return lease;
  }

  void end(Lease lease) {
    try {
      repository.delete(lease.key());
    } catch (KurveException failure) {
      if (failure.code() != ErrorCode.REFUSED) {
        throw failure;
      }
      repository.put(lease.key() + ENDED, new byte[0]);
    }
  }

  List<Lease> active(String volume) {
    return active(under(folder + volume + "/"));
  }

  private List<Lease> active(List<Lease> listed) {
    return open(listed).stream().filter(lease -> lease.expiry().isAfter(repository.now())).toList();
  }

  void deleteInactive() {
    deleteInactive(under(folder));
  }

  void deleteInactive(String volume) {
    deleteInactive(under(folder + volume + "/"));
  }

  /** In the order of the listing, so that a lease goes before the mark of its end. */
  private void deleteInactive(List<Lease> listed) {
    Set<Lease> active = Set.copyOf(active(listed));
    listed.stream()
        .filter(lease -> !active.contains(lease))
        .forEach(lease -> repository.delete(lease.key()));
  }

  private static List<Lease> open(List<Lease> listed) {
    Set<String> keys = listed.stream().map(Lease::key).collect(Collectors.toSet());
    return listed.stream()
        .filter(lease -> !lease.key().endsWith(ENDED) && !keys.contains(lease.key() + ENDED))
        .toList();
  }

  private List<Lease> under(String prefix) {
    List<Lease> leases = new ArrayList<>();
    for (String key : repository.list(prefix)) {
      Matcher parts = KEY.matcher(key.substring(folder.length()));
      if (parts.matches()) {
        leases.add(
            new Lease(key, new BackupId(parts.group("backup")), new BackupId(parts.group("id"))));
      }
    }
    return leases;
  }

  private String prefix(String holder, Catalog.Entry backup) {
    return "%s%s/%s.%s.".formatted(folder, backup.name().volume(), backup.id(), digest(holder));
  }

  private static String digest(String holder) {
    return Sha256.hex(holder.getBytes(StandardCharsets.UTF_8)).substring(0, HOLDER_DIGITS);
  }
}
