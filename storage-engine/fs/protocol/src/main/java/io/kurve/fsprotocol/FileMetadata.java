package io.kurve.fsprotocol;

import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import java.util.concurrent.CompletionStage;

/** The namespace of one file system. Nothing blocks, and stages end on any thread. */
public interface FileMetadata {
  /**
   * Every request may be repeated. A POSIX error is a reply with {@code errno} set.
   *
   * <p>The stage fails with a {@link io.kurve.core.failure.KurveException}: FENCED if the session
   * is fenced or closed, NOT_FOUND if the file system is deleted, BAD_STORE or DATA_LOST if its
   * metadata is unreadable. A metaserver also fails with NOT_LEADER or OVERLOAD; the network client
   * repeats the request after those.
   */
  CompletionStage<FileReply> call(FileRequest request);
}
