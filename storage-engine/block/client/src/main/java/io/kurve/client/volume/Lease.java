package io.kurve.client.volume;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.metadata.IoLoad;
import io.kurve.core.metadata.RateLimits;
import io.kurve.core.metadata.Renewal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews the attachment every third of its lease. An MDS that does not answer changes nothing: the
 * writer goes on past its lease until it is fenced.
 */
final class Lease {
  private static final Logger LOG = LoggerFactory.getLogger(Lease.class);

  private final VolumePorts ports;
  private final Session session;
  private final MetadataCalls metadata;
  private final Turn turn;
  private final Duration interval;
  private final Admission admission;
  private boolean stopped;
  private boolean failing;

  Lease(
      VolumePorts ports,
      Session session,
      MetadataCalls metadata,
      Turn turn,
      Duration leaseDuration,
      Admission admission) {
    this.ports = ports;
    this.session = session;
    this.metadata = metadata;
    this.turn = turn;
    this.interval = leaseDuration.dividedBy(3);
    this.admission = admission;
  }

  void start() {
    var unused = ports.loop().schedule(interval, () -> turn.enter(this::renew));
  }

  /**
   * Asks at once whether the attachment still holds, and goes on renewing it.
   *
   * @param answered runs when the MDS has said something, or could not be asked
   */
  void confirm(Runnable answered) {
    metadata.askOnce(
        () -> send(Map.of()),
        reply -> {
          renewed(reply);
          answered.run();
        },
        failure -> {
          notRenewed(failure);
          answered.run();
        });
  }

  void stop() {
    stopped = true;
  }

  private void renew() {
    if (stopped || session.isFenced()) {
      return;
    }
    Map<AttachmentId, IoLoad> loads = Map.of(session.attachment(), admission.takeLoad());
    metadata.askOnce(() -> send(loads), this::renewed, this::notRenewed);
  }

  private CompletionStage<Renewal.Reply> send(Map<AttachmentId, IoLoad> loads) {
    return ports
        .metadata()
        .renew(new Renewal(session.host(), List.of(session.attachment()), loads));
  }

  private void renewed(Renewal.Reply reply) {
    if (stopped) {
      return;
    }
    if (reply.fenced().contains(session.attachment())) {
      session.fence("the MDS fenced the attachment");
      return;
    }
    admission.limit(reply.limits().getOrDefault(session.attachment(), RateLimits.NONE));
    admission.engine().copysets().learnLocalDisks(reply.localDisks());
    if (failing) {
      failing = false;
      LOG.info("volume '{}': lease renewal works again", session.volume().name());
    }
    start();
  }

  private void notRenewed(KurveException failure) {
    if (stopped) {
      return;
    }
    if (failure.code() == ErrorCode.FENCED) {
      session.fence(failure.text());
      return;
    }
    if (!failing) {
      failing = true;
      LOG.warn(
          "volume '{}': the lease was not renewed, but I/O continues: {}",
          session.volume().name(),
          failure.oneLine());
    }
    start();
  }
}
