package io.kurve.protocol.control;

import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.metadata.FormatUpgrade;
import io.kurve.protocol.v1.FormatReply;
import io.kurve.protocol.v1.FormatUpgradeGrpc;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.UpgradeFormatRequest;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The methods of {@link FormatUpgrade} on the wire, and their client stub. */
record FormatUpgradeMethods(Caller mds) implements FormatUpgrade {
  private static final Rpc<FormatUpgrade, Nothing, ClusterFormat> FORMAT =
      Rpc.of(
          FormatUpgradeGrpc.getFormatMethod(),
          (service, _) -> service.format(),
          FormatUpgradeMethods::toWire,
          FormatUpgradeMethods::fromWire);

  @Override
  public CompletionStage<ClusterFormat> format() {
    return FORMAT.call(mds, Nothing.getDefaultInstance());
  }

  private static final Rpc<FormatUpgrade, UpgradeFormatRequest, ClusterFormat> UPGRADE_FORMAT =
      Rpc.of(
          FormatUpgradeGrpc.getUpgradeFormatMethod(),
          (service, request) -> service.upgradeFormat(request.getVersion()),
          FormatUpgradeMethods::toWire,
          FormatUpgradeMethods::fromWire);

  @Override
  public CompletionStage<ClusterFormat> upgradeFormat(int version) {
    return UPGRADE_FORMAT.call(mds, UpgradeFormatRequest.newBuilder().setVersion(version).build());
  }

  static final MdsMethods.Service<FormatUpgrade> TABLE =
      new MdsMethods.Service<>(
          FormatUpgrade.class,
          FormatUpgradeGrpc.getServiceDescriptor(),
          MdsServices::formatUpgrade,
          List.of(
              // Part of the cluster's status.
              FORMAT.requires(Precondition.LEADER), UPGRADE_FORMAT.requires(Precondition.READY)));

  private static FormatReply toWire(ClusterFormat format) {
    return FormatReply.newBuilder()
        .setVersion(format.version())
        .setSupported(format.supported())
        .build();
  }

  private static ClusterFormat fromWire(FormatReply reply) {
    return new ClusterFormat(reply.getVersion(), reply.getSupported());
  }
}
