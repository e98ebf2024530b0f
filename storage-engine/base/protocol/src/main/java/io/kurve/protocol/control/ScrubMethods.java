package io.kurve.protocol.control;

import io.kurve.core.metadata.ScrubPolicy;
import io.kurve.core.metadata.ScrubStatus;
import io.kurve.core.metadata.Scrubbing;
import io.kurve.protocol.convert.ScrubMessages;
import io.kurve.protocol.v1.ChangeScrubPolicyRequest;
import io.kurve.protocol.v1.Nothing;
import io.kurve.protocol.v1.ScrubbingGrpc;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The methods of {@link Scrubbing} on the wire, and their client stub. */
record ScrubMethods(Caller mds) implements Scrubbing {
  private static final Rpc<Scrubbing, Nothing, ScrubPolicy> POLICY =
      Rpc.of(
          ScrubbingGrpc.getScrubPolicyMethod(),
          (service, _) -> service.scrubPolicy(),
          ScrubMessages::policy,
          ScrubMessages::policy);

  @Override
  public CompletionStage<ScrubPolicy> scrubPolicy() {
    return POLICY.call(mds, Nothing.getDefaultInstance());
  }

  private static final Rpc<Scrubbing, ChangeScrubPolicyRequest, ScrubPolicy> CHANGE_POLICY =
      Rpc.of(
          ScrubbingGrpc.getChangeScrubPolicyMethod(),
          (service, request) -> service.changeScrubPolicy(ScrubMessages.change(request)),
          ScrubMessages::policy,
          ScrubMessages::policy);

  @Override
  public CompletionStage<ScrubPolicy> changeScrubPolicy(ScrubPolicy.Change change) {
    return CHANGE_POLICY.call(mds, ScrubMessages.change(change));
  }

  private static final Rpc<Scrubbing, Nothing, ScrubStatus> START =
      Rpc.of(
          ScrubbingGrpc.getStartScrubMethod(),
          (service, _) -> service.startScrub(),
          ScrubMessages::status,
          ScrubMessages::status);

  @Override
  public CompletionStage<ScrubStatus> startScrub() {
    return START.call(mds, Nothing.getDefaultInstance());
  }

  private static final Rpc<Scrubbing, Nothing, ScrubStatus> STATUS =
      Rpc.of(
          ScrubbingGrpc.getScrubStatusMethod(),
          (service, _) -> service.scrubStatus(),
          ScrubMessages::status,
          ScrubMessages::status);

  @Override
  public CompletionStage<ScrubStatus> scrubStatus() {
    return STATUS.call(mds, Nothing.getDefaultInstance());
  }

  static final MdsMethods.Service<Scrubbing> TABLE =
      new MdsMethods.Service<>(
          Scrubbing.class,
          ScrubbingGrpc.getServiceDescriptor(),
          MdsServices::scrubbing,
          List.of(
              POLICY.requires(Precondition.READY),
              CHANGE_POLICY.requires(Precondition.READY),
              START.requires(Precondition.READY),
              // Part of the cluster's status.
              STATUS.requires(Precondition.LEADER)));
}
