package io.kurve.metaserver.namespace;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.fsprotocol.v1.Feature;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.metaserver.records.Records;
import io.kurve.metaserver.records.v1.SessionRecord;
import java.util.List;

/**
 * The agreement on features that every mount must understand (F21, ADR 166). Such a feature is
 * enabled in record format 2 once all sessions have declared it, and stays enabled. From then on, a
 * request that does not declare it is refused.
 */
record Features(Records records) {
  /** A mount that does not know these can ignore them. */
  private static final List<Feature> ALWAYS = List.of(Feature.APPENDS, Feature.ACCESS_TIMES);

  private static final List<Feature> BY_AGREEMENT = List.of(Feature.INLINE_SLICES, Feature.ACLS);

  /** Refuses a mount that lacks an enabled feature. It may still close its session. */
  void admit(FileRequest request) {
    for (Feature feature : records.header().getEnabledList()) {
      if (!request.getFeaturesList().contains(feature) && isFromMount(request)) {
        throw new KurveException(
            ErrorCode.REFUSED,
            "the file system uses the feature " + feature + ", which this mount lacks",
            "upgrade Kurve on this host, and mount the file system again");
      }
    }
  }

  private boolean isFromMount(FileRequest request) {
    return request.hasOpenSession()
        || (!request.hasCloseSession() && records.session(request.getSession()).isPresent());
  }

  /** Stores what an opening or renewing session declares, and enables what all have declared. */
  void agree(FileRequest request, FileReply reply) {
    if (reply.getErrno() != 0 || !(request.hasOpenSession() || request.hasRenew())) {
      return;
    }
    List<Feature> declared =
        BY_AGREEMENT.stream().filter(request.getFeaturesList()::contains).toList();
    SessionRecord caller =
        records
            .session(request.hasOpenSession() ? reply.getSession() : request.getSession())
            .orElseThrow();
    if (!caller.getFeaturesList().equals(declared)) {
      records.transaction().useReserve();
      records.save(caller.toBuilder().clearFeatures().addAllFeatures(declared).build());
    }
    for (Feature feature : declared) {
      if (records.isUpgraded()
          && !records.isEnabled(feature)
          && records.sessions().stream().allMatch(one -> one.getFeaturesList().contains(feature))) {
        records.transaction().useReserve();
        records.header().addEnabled(feature);
      }
    }
  }

  /** Adds the features that mounts may use. */
  FileReply announce(FileReply reply) {
    return reply.toBuilder()
        .addAllFeatures(ALWAYS)
        .addAllFeatures(records.allowsLeases() ? List.of(Feature.LEASES) : List.of())
        .addAllFeatures(records.header().getEnabledList())
        .build();
  }
}
