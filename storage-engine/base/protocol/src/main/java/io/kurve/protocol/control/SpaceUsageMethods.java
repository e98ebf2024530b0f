package io.kurve.protocol.control;

import io.kurve.core.metadata.SpaceUsage;
import io.kurve.protocol.convert.UsageMessages;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.SpaceUsageGrpc;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The methods of {@link SpaceUsage} on the wire, and their client stub. */
record SpaceUsageMethods(Caller mds) implements SpaceUsage {
  private static final Rpc<SpaceUsage, Nothing, Report> USAGE =
      Rpc.of(
          SpaceUsageGrpc.getUsageMethod(),
          (service, _) -> service.usage(),
          UsageMessages::report,
          UsageMessages::report);

  @Override
  public CompletionStage<Report> usage() {
    return USAGE.call(mds, Nothing.getDefaultInstance());
  }

  static final MdsMethods.Service<SpaceUsage> TABLE =
      new MdsMethods.Service<>(
          SpaceUsage.class,
          SpaceUsageGrpc.getServiceDescriptor(),
          MdsServices::spaceUsage,
          List.of(USAGE.requires(Precondition.READY)));
}
