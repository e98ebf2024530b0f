package io.kurve.chunkserver.copyset;

import io.kurve.chunkserver.copyset.Command.BlockChange;
import io.kurve.chunkserver.copyset.Command.MdsCommand;
import io.kurve.chunkserver.copyset.Command.Origin;
import io.kurve.chunkserver.copyset.Command.PurgeVolume;
import io.kurve.chunkserver.copyset.Command.SetGrant;
import io.kurve.chunkserver.layer.Layers;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.MdsTerm;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ChunkserverCommands.Grant;
import io.kurve.core.metadata.CopysetContents;
import io.kurve.core.metadata.SnapshotStep;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Grants, applied requests and tombstones of a copyset: all that decides whether a command takes
 * effect. Knows no slot and no block, so that it is the same on every replica at one log position.
 *
 * <p>A tombstone keeps a grant that was sent before the delete, and comes after the purge, from
 * letting the volume's old users in again. The newest {@value #MAX_TOMBSTONES} are remembered one
 * by one; of the older ones only the highest deleting transaction, D. No grant that admits anyone
 * is sent once its deleting transaction is applied, so all that were sent for the forgotten ones
 * were sent at a revision below D: those are refused for every volume that this copyset does not
 * know, and the MDS sends a grant again that still holds, at the revision that it has reached by
 * then.
 *
 * <p>Asking never changes it; the {@code applied} methods do, once an entry is in effect. Not safe
 * for several threads: its owner guards it.
 */
final class ControlState {
  static final int MAX_TOMBSTONES = 128;

  private final TreeMap<VolumeId, VolumeControl> volumes;
  private final TreeMap<VolumeId, Long> deleted;
  private final Layers layers;
  private long forgottenUpTo;
  private MdsTerm term;

  ControlState() {
    this(new MdsTerm(0), new TreeMap<>(), new TreeMap<>(), 0, new Layers());
  }

  ControlState(
      MdsTerm term,
      NavigableMap<VolumeId, VolumeControl> volumes,
      NavigableMap<VolumeId, Long> deleted,
      long forgottenUpTo,
      Layers layers) {
    this.layers = layers;
    this.term = term;
    this.volumes = new TreeMap<>(volumes);
    this.deleted = new TreeMap<>(deleted);
    this.forgottenUpTo = forgottenUpTo;
  }

  /** Why a change of blocks does not take effect; empty when it does. */
  Optional<CommandReply> verdict(BlockChange change) {
    Origin origin = change.origin();
    RequestWindow window = window(change.address().volume(), origin.id().attachment());
    if (window == null) {
      return Optional.of(fenced(change.address().volume(), origin.id().attachment()));
    }
    if (origin.id().number() >= RequestWindow.MAX_NUMBER) {
      return Optional.of(new CommandReply.Refused("request number " + origin.id().number()));
    }
    return switch (window.standing(origin.id(), origin.answeredBelow())) {
      case NEW -> held(change.address().volume());
      case APPLIED -> Optional.of(new CommandReply.Done());
      case ANSWERED -> Optional.of(new CommandReply.AlreadyAnswered());
      case FULL -> Optional.of(new CommandReply.WindowFull());
    };
  }

  /** Asked after duplicate detection: what was applied before the cut must still hear "done". */
  private Optional<CommandReply> held(VolumeId volume) {
    OptionalLong snapshot = layers.hold(volume);
    return snapshot.isPresent()
        ? Optional.of(new CommandReply.Held(snapshot.getAsLong()))
        : Optional.empty();
  }

  Optional<CommandReply> originLost(ChunkAddress address) {
    return layers.missingOrigin(address, deleted::containsKey).map(CommandReply.OriginLost::new);
  }

  boolean admits(VolumeId volume, AttachmentId attachment) {
    return window(volume, attachment) != null;
  }

  CommandReply.Fenced fenced(VolumeId volume, AttachmentId attachment) {
    return new CommandReply.Fenced(
        deleted.containsKey(volume)
            ? volume + " is deleted"
            : attachment + " has no grant for " + volume);
  }

  /** An entry of this origin came by, whatever became of it. */
  void heard(BlockChange change) {
    VolumeControl volume = volumes.get(change.address().volume());
    RequestWindow window = volume == null ? null : volume.window(change.origin().id().attachment());
    if (volume != null && window != null) {
      window.raise(change.origin().answeredBelow());
      volume.raiseSequence(change.origin().volumeSequence());
    }
  }

  void applied(BlockChange change) {
    RequestWindow window = window(change.address().volume(), change.origin().id().attachment());
    if (window == null) {
      throw new IllegalStateException(change.origin().id() + " was applied without a grant");
    }
    window.record(change.origin().id());
  }

  Optional<CommandReply> verdict(MdsCommand command) {
    if (command.term().compareTo(term) < 0) {
      return Optional.of(new CommandReply.StaleTerm(term));
    }
    return switch (command) {
      case PurgeVolume purge -> Optional.empty();
      case SetGrant set -> objection(set);
      case Command.ChangeSnapshots change ->
          tombstone(change.lineage().volume(), change.sentAtRevision())
              .or(() ->
                  change.step() instanceof SnapshotStep.Flatten(ChunkAddress chunk)
                      ? originLost(chunk)
                      : Optional.empty());
    };
  }

  /** Refuses what was sent before the volume's deletion. */
  private Optional<CommandReply> tombstone(VolumeId volume, long sentAtRevision) {
    if (deleted.containsKey(volume)) {
      return Optional.of(new CommandReply.Refused(volume + " is deleted for ever"));
    }
    return sentAtRevision < forgottenUpTo && !volumes.containsKey(volume) && !layers.knows(volume)
        ? Optional.of(new CommandReply.StaleGrant(forgottenUpTo))
        : Optional.empty();
  }

  private Optional<CommandReply> objection(SetGrant command) {
    Grant grant = command.grant();
    return tombstone(grant.volume(), command.sentAtRevision())
        .or(() -> volumes.getOrDefault(grant.volume(), new VolumeControl()).objection(grant));
  }

  void applied(SetGrant command) {
    term = command.term();
    volumes
        .computeIfAbsent(command.grant().volume(), absent -> new VolumeControl())
        .grant(command.grant());
  }

  void applied(PurgeVolume command) {
    term = command.term();
    volumes.remove(command.volume());
    layers.purge(command.volume());
    deleted.merge(command.volume(), command.deletingTransaction(), Math::min);
    while (deleted.size() > MAX_TOMBSTONES) {
      Map.Entry<VolumeId, Long> oldest =
          deleted.entrySet().stream().min(Map.Entry.comparingByValue()).orElseThrow();
      deleted.remove(oldest.getKey());
      forgottenUpTo = Math.max(forgottenUpTo, oldest.getValue());
    }
  }

  /**
   * @param chunks the volume's chunks in this copyset
   */
  CommandReply applied(Command.ChangeSnapshots command, Supplier<List<ChunkAddress>> chunks) {
    term = command.term();
    return layers.step(command.lineage(), command.step(), chunks)
        ? new CommandReply.Done()
        : new CommandReply.Declined();
  }

  Layers layers() {
    return layers;
  }

  MdsTerm term() {
    return term;
  }

  NavigableMap<VolumeId, VolumeControl> volumes() {
    return Collections.unmodifiableNavigableMap(volumes);
  }

  List<CopysetContents.Admission> admissions() {
    return volumes.entrySet().stream()
        .map(volume -> volume.getValue().describe(volume.getKey()))
        .toList();
  }

  /**
   * The revision of the latest deletion among the deleted volumes that this state has forgotten.
   */
  long forgottenUpTo() {
    return forgottenUpTo;
  }

  /** Volumes that are gone for ever, each with the transaction that ended it. */
  NavigableMap<VolumeId, Long> deleted() {
    return Collections.unmodifiableNavigableMap(deleted);
  }

  private @Nullable RequestWindow window(VolumeId volume, AttachmentId attachment) {
    VolumeControl control = volumes.get(volume);
    return control == null ? null : control.window(attachment);
  }
}
