package io.kurve.core.metadata;

import io.kurve.core.metadata.SharedFileSystem.Session;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Which hosts may mount a shared file system, as its metaserver records it. Once a file system has
 * been published, only hosts with a publication can mount it. Every call may be repeated.
 *
 * <p>Stages end exceptionally with a {@link io.kurve.core.failure.KurveException}: NOT_FOUND when
 * the file system is deleted, UNAVAILABLE when no metaserver has answered for some seconds.
 */
public interface FileSystemAccess {

  CompletionStage<Admitted> admitted(long id);

  /**
   * ALREADY_EXISTS if the host has a publication of the other kind. ATTACHED_ELSEWHERE if the
   * access is not shared and another host has a publication.
   */
  CompletionStage<Void> publish(long id, String host, Provisioning.Access access);

  /**
   * Removes the host's publication and fences its sessions, which frees their locks. Data that the
   * host has not committed is lost.
   *
   * @param host empty for all hosts
   */
  CompletionStage<Void> unpublish(long id, Optional<String> host);

  /**
   * @param readOnlyByHost has an entry for each publication
   */
  record Admitted(Map<String, Boolean> readOnlyByHost, List<Session> sessions) {
    public Admitted {
      readOnlyByHost = Map.copyOf(readOnlyByHost);
      sessions = List.copyOf(sessions);
    }
  }
}
