package io.kurve.protocol.control;

import io.kurve.core.security.CertificateRole;
import io.kurve.core.security.NodeRequest;
import io.kurve.protocol.convert.Ids;
import io.kurve.protocol.v1.AttachmentRef;
import io.kurve.protocol.v1.CloseRequest;
import io.kurve.protocol.v1.FileSystemReport;
import io.kurve.protocol.v1.FileSystemRequest;
import io.kurve.protocol.v1.OpenVolumeRequest;
import io.kurve.protocol.v1.SegmentRequest;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Tells a service which volume a node's call concerns. A method that gives nodes a volume's data or
 * key, or changes a volume, needs a case here.
 */
public final class NodeCalls {
  private static final ScopedValue<Object> REQUEST = ScopedValue.newInstance();

  private NodeCalls() {}

  static <T> T during(Object request, Supplier<T> handler) {
    return ScopedValue.where(REQUEST, request).call(handler::get);
  }

  /** Only on the thread that a {@link ControlServer} calls a service on. Empty for other roles. */
  public static Optional<NodeRequest> current() {
    if (!ServerSession.certificateOfCaller().equals(Optional.of(CertificateRole.NODE))) {
      return Optional.empty();
    }
    return switch (REQUEST.get()) {
      case OpenVolumeRequest open ->
          Optional.of(new NodeRequest.Open(open.getVolumeName(), open.getHost()));
      case SegmentRequest segment -> use(segment.getAttachmentId());
      case CloseRequest close -> use(close.getAttachmentId());
      case AttachmentRef fence -> use(fence.getId());
      case FileSystemRequest formatted -> use(formatted.getAttachmentId());
      case FileSystemReport report -> use(report.getAttachmentId());
      default -> Optional.empty();
    };
  }

  private static Optional<NodeRequest> use(long attachment) {
    return Optional.of(new NodeRequest.Use(Ids.attachment(attachment)));
  }
}
