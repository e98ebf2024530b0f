package io.kurve.client.volume;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The request ids of opens that ended without an answer: the MDS may hold the volume for us without
 * our knowing. Asked for again under the same id it gives that attachment; under another one it
 * would refuse, naming us as the holder, for ever. All threads of a client share them.
 */
public final class UnansweredOpens {
  private static final int MOST = 1024;

  private final Map<String, String> byVolume = new LinkedHashMap<>();

  synchronized void remember(String volumeName, String requestId) {
    if (byVolume.size() >= MOST) {
      byVolume.remove(byVolume.keySet().iterator().next());
    }
    byVolume.put(volumeName, requestId);
  }

  synchronized Optional<String> take(String volumeName) {
    return Optional.ofNullable(byVolume.remove(volumeName));
  }
}
