package io.kurve.core.security;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The port to the master keys, which never leave it. No method blocks. Stages end on any thread,
 * and fail with the code KEY_UNAVAILABLE if a key is missing, wrong or out of reach.
 */
public interface MasterKeyStore {
  CompletionStage<List<MasterKeyName>> names();

  /** The version that wraps. */
  CompletionStage<Integer> newestVersion(MasterKeyName name);

  /** Draws a new data key. */
  CompletionStage<WrappedKey> generate(MasterKeyName name);

  /** The same data key, wrapped by the newest version. */
  CompletionStage<WrappedKey> rewrap(WrappedKey key);

  CompletionStage<DataKey> unwrap(WrappedKey key);

  /** A key that works now, but whose login will soon end. */
  record Expiry(MasterKeyName name, Instant time) {}

  /** As last found in the background, by name. */
  List<Expiry> expiringTokens();
}
