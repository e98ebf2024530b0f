package io.kurve.core.security;

import io.kurve.core.id.AttachmentId;

/** What a call with a certificate of the role {@code node} asks of a volume (rule S8). */
public sealed interface NodeRequest {
  record Open(String volumeName, String host) implements NodeRequest {}

  /** To use an attachment, or to end it. */
  record Use(AttachmentId attachment) implements NodeRequest {}
}
