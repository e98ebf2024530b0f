package io.kurve.backup;

import io.kurve.backup.spi.Progress;
import io.kurve.core.failure.KurveException;
import io.kurve.core.unit.Moment;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Keeps one command's lease on the backup that it reads. Failures are only warnings, because a
 * restore must also work with read-only keys, and from a bucket that is full.
 */
final class LeaseHolder implements AutoCloseable {
  static final Duration RENEWAL = Duration.ofMinutes(15);

  private final Repository repository;
  private final Leases leases;
  private final Catalog.Entry backup;
  private final String name;
  private final Progress progress;
  private Optional<Leases.Lease> held = Optional.empty();
  private Instant due = Instant.MIN;
  private volatile Optional<LeaseHolder> partner = Optional.empty();

  /**
   * @param name a command ends the leases that an earlier one with this name has left
   */
  LeaseHolder(Repository repository, Catalog.Entry backup, String name, Progress progress) {
    this.repository = repository;
    this.leases = new Leases(repository);
    this.backup = backup;
    this.name = name;
    this.progress = progress;
  }

  /** From now on, a renewal of either lease renews both. */
  void pairWith(LeaseHolder other) {
    partner = Optional.of(other);
    other.partner = Optional.of(this);
  }

  void renewIfDue() {
    renewOwnIfDue();
    partner.ifPresent(LeaseHolder::renewOwnIfDue);
  }

  private synchronized void renewOwnIfDue() {
    if (repository.now().isBefore(due)) {
      return;
    }
    try {
      List<Leases.Lease> earlier = leases.heldBy(name, backup);
      held = Optional.of(leases.add(name, backup, earlier));
      earlier.forEach(this::end);
    } catch (KurveException failure) {
      progress.warn(
          "do not delete or prune backup %s until this command ends, since it cannot be marked as in use: %s"
              .formatted(backup.name(), failure.text()));
    }
    due = repository.now().plus(RENEWAL);
  }

  private void end(Leases.Lease lease) {
    try {
      leases.end(lease);
    } catch (KurveException failure) {
      progress.warn(
          "backup %s stays marked as in use until %s: %s"
              .formatted(backup.name(), Moment.toHuman(lease.expiry()), failure.text()));
    }
  }

  @Override
  public synchronized void close() {
    held.ifPresent(this::end);
  }
}
