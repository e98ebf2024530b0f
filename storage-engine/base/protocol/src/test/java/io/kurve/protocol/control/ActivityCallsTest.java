package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.CopysetId;
import io.kurve.core.metadata.Claim;
import io.kurve.core.metadata.ClusterInspection.Activity;
import io.kurve.core.metadata.IoLoad;
import io.kurve.core.metadata.IoLoad.Flow;
import io.kurve.core.metadata.RateLimits;
import io.kurve.core.metadata.Rebuild;
import io.kurve.core.metadata.Renewal;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.protocol.convert.ActivityMessages;
import io.kurve.protocol.convert.BadMessage;
import io.kurve.protocol.convert.ClaimMessages;
import io.kurve.protocol.convert.RateLimitMessages;
import io.kurve.protocol.convert.VolumeMessages;
import io.kurve.protocol.v1.IoLoadRecord;
import io.kurve.protocol.v1.RenewRequest;
import io.kurve.testkit.golden.GoldenFile;
import io.kurve.testkit.volume.VolumeFixture;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Loads, claims and the progress of a rebuild on the wire. */
class ActivityCallsTest {
  private static final IoLoad LOAD =
      new IoLoad(new Flow(2, 8192, 0.5), new Flow(3, 1 << 20, 0.25), Duration.ofMillis(1500));

  @Test
  void theActivityKeepsItsEncoding() {
    Rebuild.Move move =
        new Rebuild.Move(
            new CopysetId(7),
            new ChunkserverId(1),
            new ChunkserverId(4),
            "it failed",
            Instant.ofEpochSecond(1000));
    Activity activity =
        new Activity(
            Map.of(Samples.VOLUME_ID, LOAD),
            new Rebuild(3, 5, 2, 1L << 33, 1 << 20, Optional.of(Duration.ZERO), List.of(move)),
            Map.of("ssd", 1L << 40));

    new GoldenFile(ActivityCallsTest.class, "control-activity-v1.hex")
        .assertWrites(ActivityMessages.activity(activity).toByteArray());
    assertThat(ActivityMessages.activity(ActivityMessages.activity(activity))).isEqualTo(activity);
  }

  @Test
  void aRenewalWithALoadOnlyAppendsToTheReleasedMessage() {
    Map<AttachmentId, IoLoad> loads = Map.of(Samples.ATTACHMENT_ID, LOAD);
    RenewRequest request = ActivityMessages.renew("host-a", List.of(Samples.ATTACHMENT_ID), loads);

    new GoldenFile(ActivityCallsTest.class, "control-renew-with-load-v1.hex")
        .assertWrites(request.toByteArray());
    assertThat(request.toByteArray())
        .startsWith(new GoldenFile(ActivityCallsTest.class, "control-renew-v1.hex").read());
    assertThat(ActivityMessages.loads(request)).isEqualTo(loads);
  }

  @Test
  void limitsAndThrottlingCrossTheWire() {
    RateLimits limits = new RateLimits(500, 1 << 20);
    Renewal.Reply reply =
        new Renewal.Reply(
            List.of(), Map.of(Samples.ATTACHMENT_ID, limits), Set.of(new ChunkserverId(3)));
    RateLimits.Update update = new RateLimits.Update(Optional.of(0L), Optional.empty());
    VolumeUse use =
        new VolumeUse(
            VolumeFixture.builder().limits(limits).build(),
            List.of(),
            Optional.empty(),
            Optional.empty(),
            true);
    Map<AttachmentId, IoLoad> loads =
        Map.of(Samples.ATTACHMENT_ID, new IoLoad(Flow.NONE, Flow.NONE, Duration.ZERO, true));

    assertThat(RateLimitMessages.renewed(RateLimitMessages.renewed(reply))).isEqualTo(reply);
    assertThat(RateLimitMessages.update(RateLimitMessages.update(Samples.VOLUME_ID, update)))
        .isEqualTo(update);
    assertThat(VolumeMessages.use(VolumeMessages.use(use))).isEqualTo(use);
    assertThat(ActivityMessages.loads(ActivityMessages.renew("h", List.of(), loads)))
        .isEqualTo(loads);
  }

  @Test
  void claimsKeepTheirEncoding() {
    List<Claim.Backup> backups =
        List.of(
            new Claim.Backup("nightly", Optional.of(Instant.ofEpochSecond(1000)), Optional.empty()),
            new Claim.Backup("weekly", Optional.empty(), Optional.of("the key is wrong")));
    Claim.Listing listing =
        new Claim.Listing(
            List.of(new Claim(Samples.VOLUME_ID, "shop", "data", backups)),
            Optional.of(Duration.ZERO));

    new GoldenFile(ActivityCallsTest.class, "control-claims-v1.hex")
        .assertWrites(ClaimMessages.listing(listing).toByteArray());
    assertThat(ClaimMessages.listing(ClaimMessages.listing(listing))).isEqualTo(listing);
  }

  @ParameterizedTest
  @ValueSource(doubles = {-1, Double.NaN, Double.POSITIVE_INFINITY, Double.MAX_VALUE})
  void anImpossibleRateIsRefused(double rate) {
    RenewRequest request =
        RenewRequest.newBuilder()
            .addLoads(
                IoLoadRecord.newBuilder()
                    .setId(31)
                    .setReads(IoLoadRecord.Flow.newBuilder().setBytesPerSecond(rate)))
            .build();

    assertThatThrownBy(() -> ActivityMessages.loads(request)).isInstanceOf(BadMessage.class);
  }
}
