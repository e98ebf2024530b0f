package io.kurve.operator;

import io.javaoperatorsdk.operator.api.config.informer.Informer;
import io.javaoperatorsdk.operator.api.reconciler.Cleaner;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.DeleteControl;
import io.javaoperatorsdk.operator.api.reconciler.MaxReconciliationInterval;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.kurve.operator.api.KurveVolume;
import io.kurve.operator.kubernetes.Owned;
import io.kurve.operator.volume.UserVolumes;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** When a KurveVolume that a user has made gets a pass: at each change, and by the clock. */
@ControllerConfiguration(
    finalizerName = "kurve.io/volume",
    // Without a limit, the API server answers from its cache. With one, it decodes every mirror
    // from
    // etcd to fill the first page, which can take longer than a request may.
    informer = @Informer(labelSelector = "!" + KurveVolume.MIRROR),
    maxReconciliationInterval =
        @MaxReconciliationInterval(interval = 15, timeUnit = TimeUnit.SECONDS))
final class VolumeReconciler implements Reconciler<KurveVolume>, Cleaner<KurveVolume> {

  private static final Duration BLOCKED = Duration.ofSeconds(5);

  private final UserVolumes volumes;

  VolumeReconciler(UserVolumes volumes) {
    this.volumes = volumes;
  }

  @Override
  public UpdateControl<KurveVolume> reconcile(KurveVolume volume, Context<KurveVolume> context) {
    volumes.reconcile(Owned.name(volume));
    return UpdateControl.noUpdate();
  }

  @Override
  public DeleteControl cleanup(KurveVolume volume, Context<KurveVolume> context) {
    return volumes.release(Owned.name(volume))
        ? DeleteControl.defaultDelete()
        : DeleteControl.noFinalizerRemoval().rescheduleAfter(BLOCKED);
  }
}
