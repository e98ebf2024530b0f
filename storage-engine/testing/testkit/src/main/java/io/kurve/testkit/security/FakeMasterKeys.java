package io.kurve.testkit.security;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.MasterKeyStore;
import io.kurve.core.security.WrappedKey;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Master keys without cryptography or randomness. A version's content is a text, which is also its
 * ciphertext, and a data key follows from its id. For one thread.
 */
public final class FakeMasterKeys implements MasterKeyStore {
  private volatile List<Expiry> expiring = List.of();
  private final Map<MasterKeyName, NavigableMap<Integer, Bytes>> keys = new TreeMap<>();
  private long generated;
  private CompletableFuture<Boolean> answering = CompletableFuture.completedFuture(true);

  /** Adds or replaces a version. */
  public void put(MasterKeyName name, int version, String content) {
    keys.computeIfAbsent(name, _ -> new TreeMap<>()).put(version, Bytes.ofText(content));
  }

  public void remove(MasterKeyName name, int version) {
    if (versions(name).remove(version) != null && versions(name).isEmpty()) {
      keys.remove(name);
    }
  }

  /** Calls get no answer before {@link #resume}. */
  public void pause() {
    answering = new CompletableFuture<>();
  }

  public void resume() {
    boolean _ = answering.complete(true);
  }

  @Override
  public CompletionStage<List<MasterKeyName>> names() {
    return CompletableFuture.completedStage(List.copyOf(keys.keySet()));
  }

  @Override
  public CompletionStage<Integer> newestVersion(MasterKeyName name) {
    return answer(() -> versions(name).lastKey());
  }

  @Override
  public CompletionStage<WrappedKey> generate(MasterKeyName name) {
    return answer(() -> wrap(name, new UUID(0, ++generated)));
  }

  @Override
  public CompletionStage<WrappedKey> rewrap(WrappedKey key) {
    return unwrap(key).thenApply(_ -> wrap(key.masterKey(), key.id()));
  }

  @Override
  public CompletionStage<DataKey> unwrap(WrappedKey key) {
    return answer(() -> {
      if (!Objects.equals(key.ciphertext(), versions(key.masterKey()).get(key.version()))) {
        throw unavailable("version " + key.version() + " of master key " + key.masterKey());
      }
      return new DataKey(
          ByteBuffer.allocate(DataKey.BYTES).putLong(key.id().getLeastSignificantBits()).array());
    });
  }

  private WrappedKey wrap(MasterKeyName name, UUID id) {
    Map.Entry<Integer, Bytes> newest = Objects.requireNonNull(versions(name).lastEntry());
    return new WrappedKey(name, newest.getKey(), id, newest.getValue());
  }

  private NavigableMap<Integer, Bytes> versions(MasterKeyName name) {
    NavigableMap<Integer, Bytes> versions = keys.get(name);
    if (versions == null) {
      throw unavailable("master key " + name);
    }
    return versions;
  }

  private <T> CompletionStage<T> answer(Supplier<T> result) {
    return answering.thenApply(_ -> result.get());
  }

  private static KurveException unavailable(String what) {
    return new KurveException(
        ErrorCode.KEY_UNAVAILABLE, what + " is missing or wrong", "restore it");
  }

  public void expireSoon(Expiry... tokens) {
    expiring = List.of(tokens);
  }

  @Override
  public List<Expiry> expiringTokens() {
    return expiring;
  }
}
