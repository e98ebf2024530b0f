package io.kurve.admin;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.Attachment;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.metadata.VolumeHostService.AttachedDevice;
import io.kurve.core.unit.Moment;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Whom a take-over means: who has the volume when it is asked for. Whoever gets it afterwards does
 * not lose it by the same command.
 */
public final class TakingOver {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  private TakingOver() {}

  /**
   * Attaches the volume in place of its present holders.
   *
   * @param attach asks the volume host, with the attachments that are to be fenced
   */
  public static AttachedDevice attach(
      VolumeAdmin volumes,
      String volume,
      Predicate<Attachment> which,
      Consumer<String> progress,
      Function<Set<AttachmentId>, AttachedDevice> attach) {
    VolumeUse use = Connections.await(volumes.info(volume), LIMIT, "the MDS");
    if (use.volume().shared() && !use.volume().isMigratable()) {
      throw new KurveException(
          ErrorCode.INVALID_ARGUMENT,
          "volume "
              + volume
              + " is shared: several hosts can attach it at once, so it can't be taken over",
          "attach it without --take-over; fence a dead host with `kurve volume detach %s --force --host HOST`"
              .formatted(volume));
    }
    Set<AttachmentId> holders = new TreeSet<>();
    use.attachments().stream()
        .filter(which)
        .forEach(holder -> {
          progress.accept(
              "taking "
                  + volume
                  + " over from host "
                  + holder.host()
                  + ", which has had it attached since "
                  + Moment.toHuman(holder.since())
                  + " ("
                  + holder.id()
                  + ") ...");
          holders.add(holder.id());
        });
    AttachedDevice device = attach.apply(holders);
    if (use.volume().isMigratable()) {
      // A migration's target has the volume already, so its host opens nothing and fences nobody.
      boolean _ =
          Fencing.fence(
              volumes,
              volume,
              held -> holders.contains(held.id()) && !held.id().equals(device.attachment()),
              progress);
    }
    return device;
  }
}
