package io.kurve.client;

import io.kurve.core.data.DataReply;
import io.kurve.core.data.DataRequest;
import io.kurve.core.metadata.CopysetPlacement;
import java.util.function.Consumer;

/** The way to chunkservers. */
@FunctionalInterface
public interface DataTransport {
  /**
   * Sends once, without retries. A connection that is refused or breaks is answered at once. The
   * transport also watches the request's time, because only the transport can tell a silent server
   * from a slow connection (ADR 233). Both failures are UNKNOWN_OUTCOME if a change may have
   * reached the server, and otherwise UNAVAILABLE.
   *
   * @param reply called exactly once, on any thread; never from within this call. The blocks of a
   *     read are lent until it returns, and may have been damaged on their way
   */
  void send(CopysetPlacement.Member target, DataRequest request, Consumer<DataReply> reply);
}
