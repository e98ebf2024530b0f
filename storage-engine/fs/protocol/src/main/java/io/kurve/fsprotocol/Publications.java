package io.kurve.fsprotocol;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.FileSystemAccess.Admitted;
import io.kurve.core.metadata.Provisioning.Access;
import io.kurve.core.metadata.SharedFileSystem.Session;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Publication;
import io.kurve.fsprotocol.v1.Publish;
import io.kurve.fsprotocol.v1.Sessions;
import io.kurve.fsprotocol.v1.Unpublish;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The calls of {@link io.kurve.core.metadata.FileSystemAccess} for one file system. Each change is
 * decided on a listing and carries that listing's epoch, so a message that arrives late changes
 * nothing. If the epoch has moved, the change is decided again.
 */
public record Publications(long fileSystem, FileMetadata metadata) {
  private static final int ESTALE = 116;

  public CompletionStage<Admitted> admitted() {
    return list().thenApply(Publications::describe);
  }

  public CompletionStage<Admitted> publish(String host, Access access) {
    Publication wanted =
        Publication.newBuilder().setHost(host).setReadOnly(access.readOnly()).build();
    return change(before -> {
      before.getPublicationsList().forEach(other -> refuseConflict(other, wanted, access));
      return FileRequest.newBuilder()
          .setPublish(Publish.newBuilder().setPublication(wanted).setEpoch(before.getEpoch()));
    });
  }

  private void refuseConflict(Publication other, Publication wanted, Access access) {
    boolean sameHost = other.getHost().equals(wanted.getHost());
    if (sameHost ? !other.equals(wanted) : !access.manyHosts()) {
      throw new KurveException(
          sameHost ? ErrorCode.ALREADY_EXISTS : ErrorCode.ATTACHED_ELSEWHERE,
          "file system %d is already published to %s %s"
              .formatted(
                  fileSystem, other.getHost(), other.getReadOnly() ? "read-only" : "for writing"),
          "stop the pods that use it there");
    }
  }

  public CompletionStage<Admitted> unpublish(Optional<String> host) {
    return change(before ->
        FileRequest.newBuilder()
            .setUnpublish(
                Unpublish.newBuilder().setHost(host.orElse("")).setEpoch(before.getEpoch())));
  }

  private CompletionStage<Admitted> change(Function<Sessions, FileRequest.Builder> decide) {
    return list()
        .thenCompose(before -> metadata.call(decide.apply(before).build()))
        .thenCompose(reply ->
            reply.getErrno() == ESTALE
                ? change(decide)
                : CompletableFuture.completedFuture(describe(sessions(reply))));
  }

  private CompletionStage<Sessions> list() {
    return metadata
        .call(FileRequest.newBuilder().setListSessions(Empty.getDefaultInstance()).build())
        .thenApply(this::sessions);
  }

  private Sessions sessions(FileReply reply) {
    if (reply.getErrno() != 0) {
      throw new KurveException(
          ErrorCode.INTERNAL,
          "the metaserver refused to list or change the hosts of file system %d, with errno %d"
              .formatted(fileSystem, reply.getErrno()),
          "a file system has at most 512 hosts; otherwise see `kurve cluster status`");
    }
    return reply.getSessions();
  }

  private static Admitted describe(Sessions sessions) {
    return new Admitted(
        sessions.getPublicationsList().stream()
            .collect(Collectors.toMap(Publication::getHost, Publication::getReadOnly)),
        sessions.getSessionsList().stream()
            .map(one ->
                new Session(
                    one.getId(), one.getHost(), Duration.ofMillis(one.getUnresponsiveMillis())))
            .toList());
  }

  /** What EACCES means as the answer to a host that wants to mount. */
  public static KurveException notPublishedTo(String host) {
    return new KurveException(
        ErrorCode.FENCED,
        "the file system is not published to host " + host,
        "attach its claim to that node first");
  }
}
