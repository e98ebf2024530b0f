package io.kurve.core.telemetry;

import io.kurve.core.id.ClusterId;
import io.kurve.core.id.RequestId;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What one process knows of a block request that has just ended there. The ids of the trace and of
 * its spans follow from the cluster and the request id, so the data plane carries no trace context.
 *
 * <pre>
 *   REQUEST   client       |-- map --|-- queue --|---------- transfer ----------|
 *   CALL      client                             |------ one for each part -----|
 *   SERVER    chunkserver                          |-- queue --|-- replicate --|
 * </pre>
 *
 * @param stages follow each other from the start of the span
 */
public record IoSpan(
    ClusterId cluster,
    RequestId id,
    Layer layer,
    String name,
    long tookNanos,
    List<Stage> stages,
    Map<String, String> tags,
    Optional<String> failure) {
  /** Each layer is a child of the one before. */
  public enum Layer {
    REQUEST,
    CALL,
    SERVER
  }

  /** A part of the span's time. */
  public record Stage(String name, long nanos) {}
}
