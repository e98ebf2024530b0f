package io.kurve.metaserver.records;

import io.kurve.core.metadata.MetaserverRegistry.PinOrder;
import io.kurve.metaserver.records.v1.DeadSlice;
import io.kurve.metaserver.records.v1.PinRecord;
import io.kurve.metaserver.records.v1.PinRecord.State;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The pins that keep the objects of snapshots (F25, ADR 166). A pin opens before its snapshot is
 * cut and closes afterwards, so it needs the slices that were live at some time in between.
 *
 * <pre>
 *   live --> doomed -- no pin needs it --> deleted
 *             ^  |
 *    its pin  |  | filed under the newest pin that needs it
 *    is gone  |  v
 *             held
 * </pre>
 */
public final class Pins {
  private static final int PER_STEP = 512;

  private final Records records;

  public Pins(Records records) {
    this.records = records;
  }

  /** Without pins, no slice needs a record of its birth or death. */
  static boolean exist(Records records) {
    return records.isUpgraded() && !records.scan(Table.PINS.key(), 1).isEmpty();
  }

  /** Every order may be repeated. */
  public void obey(PinOrder order) {
    Optional<PinRecord.Builder> found =
        holding().stream()
            .filter(pin -> pin.getId() == order.pin())
            .findFirst()
            .map(PinRecord::toBuilder);
    Optional<PinRecord.Builder> changed =
        switch (order.step()) {
          case OPEN ->
              Optional.of(
                  found.orElseGet(() -> opened(order.pin())).clearClosedAt().setState(State.KEPT));
          case CLOSE -> found.map(this::closed);
          case RELEASE -> found.map(pin -> closed(pin).setState(State.RETIRING));
        };
    changed.ifPresent(this::save);
  }

  private PinRecord.Builder opened(long id) {
    // Earlier releases would ignore the pin.
    var _ = records.upgrade();
    return PinRecord.newBuilder().setId(id).setOpenedAt(records.nextPosition());
  }

  private PinRecord.Builder closed(PinRecord.Builder pin) {
    return pin.getClosedAt() == 0 ? pin.setClosedAt(records.nextPosition()) : pin;
  }

  /** The pins whose release has not been ordered. */
  public Set<Long> kept() {
    return inState(State.KEPT).stream().map(PinRecord::getId).collect(Collectors.toSet());
  }

  /** The pins whose release is ordered. They hold their slices until {@link #release}. */
  public List<PinRecord> retiring() {
    return inState(State.RETIRING);
  }

  /** Without effect if the pin has been opened again. */
  public void release(PinRecord retiring) {
    if (retiring().contains(retiring)) {
      save(retiring.toBuilder().setState(State.RELEASED));
    }
  }

  /** For a clone, to which its origin's snapshots mean nothing. */
  public void releaseAll() {
    holding().forEach(pin -> save(pin.toBuilder().setState(State.RELEASED)));
  }

  /** Those of the slices that some pin needs. */
  public List<DeadSlice> needed(List<DeadSlice> slices) {
    List<PinRecord> pins = holding();
    return slices.stream().filter(slice -> newestNeeding(pins, slice).isPresent()).toList();
  }

  /** Holds the doomed slices that a pin needs, and returns the others. */
  public List<DeadSlice> holdNeeded(List<DeadSlice> doomed) {
    List<PinRecord> pins = doomed.isEmpty() ? List.of() : holding();
    doomed.forEach(slice -> newestNeeding(pins, slice).ifPresent(pin -> hold(slice, pin)));
    return doomed.stream().filter(slice -> newestNeeding(pins, slice).isEmpty()).toList();
  }

  private static Optional<PinRecord> newestNeeding(List<PinRecord> pins, DeadSlice slice) {
    return pins.reversed().stream()
        .filter(pin -> pin.getOpenedAt() < slice.getDiedAt())
        .filter(pin -> pin.getClosedAt() == 0 || slice.getBornAt() < pin.getClosedAt())
        .findFirst();
  }

  private void hold(DeadSlice slice, PinRecord pin) {
    records.transaction().useReserve();
    records.delete(Table.DOOMED.key(slice.getId()));
    records.put(Table.HELD.key(slice.getId()), slice);
    records.mark(Table.HELD_BY_PIN.key(pin.getOpenedAt(), slice.getId()));
    addHeldBytes(slice.getLength());
  }

  /** Dooms some slices of a released pin, to be judged again. Returns whether there was work. */
  public boolean doomReleased() {
    List<PinRecord> released = inState(State.RELEASED);
    if (released.isEmpty()) {
      return false;
    }
    records.transaction().useReserve();
    long openedAt = released.getFirst().getOpenedAt();
    List<Records.Row> filed = records.scan(Table.HELD_BY_PIN.key(openedAt), PER_STEP);
    for (Records.Row row : filed) {
      long id = row.key().number(1);
      records.delete(row.key());
      records.get(Table.HELD.key(id), DeadSlice.parser()).ifPresent(this::doomAgain);
    }
    if (filed.size() < PER_STEP) {
      records.delete(Table.PINS.key(openedAt));
    }
    return true;
  }

  private void doomAgain(DeadSlice slice) {
    records.delete(Table.HELD.key(slice.getId()));
    records.put(Table.DOOMED.key(slice.getId()), slice);
    addHeldBytes(-slice.getLength());
  }

  private void addHeldBytes(long bytes) {
    records.header().setHeldBytes(records.header().getHeldBytes() + bytes);
  }

  /** Oldest first. */
  private List<PinRecord> holding() {
    return all().stream().filter(pin -> pin.getState() != State.RELEASED).toList();
  }

  private List<PinRecord> inState(State state) {
    return all().stream().filter(pin -> pin.getState() == state).toList();
  }

  private List<PinRecord> all() {
    return records.all(Table.PINS, PinRecord.parser());
  }

  private void save(PinRecord.Builder pin) {
    records.transaction().useReserve();
    records.put(Table.PINS.key(pin.getOpenedAt()), pin.build());
  }
}
