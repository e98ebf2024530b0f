package io.kurve.mds.keystore;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.MasterKeyFolder;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.MasterKeyStore;
import io.kurve.core.security.WrappedKey;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The keys of a {@link MasterKeyFolder}, which is read again for every call. */
public final class FolderKeyStore implements MasterKeyStore {
  private static final Logger LOG = LoggerFactory.getLogger(FolderKeyStore.class);
  private static final int MAX_CALLS = 256;

  private final Optional<MasterKeyFolder> folder;
  private final Executor executor;
  private final Semaphore calls = new Semaphore(MAX_CALLS);
  private final SecureRandom random = new SecureRandom();
  private final Map<MasterKeyName, VaultClient> vaults = new ConcurrentHashMap<>();

  /**
   * @param folder empty for an MDS without master keys
   * @param executor runs the calls, which wait for files and for Vault
   */
  public FolderKeyStore(Optional<Path> folder, Executor executor) {
    this.folder = folder.map(MasterKeyFolder::new);
    this.executor = executor;
  }

  private interface Call<T> {
    T run() throws IOException;
  }

  @Override
  public CompletionStage<List<MasterKeyName>> names() {
    return start(() -> folder.isEmpty() ? List.of() : List.copyOf(folder.get().list().keySet()));
  }

  @Override
  public CompletionStage<Integer> newestVersion(MasterKeyName name) {
    return start(() -> wrapper(name).newestVersion());
  }

  @Override
  public CompletionStage<WrappedKey> generate(MasterKeyName name) {
    return start(() -> {
      byte[] secret = new byte[DataKey.BYTES];
      random.nextBytes(secret);
      return wrap(wrapper(name), UUID.randomUUID(), new DataKey(secret));
    });
  }

  @Override
  public CompletionStage<WrappedKey> rewrap(WrappedKey key) {
    return start(() -> {
      Wrapper wrapper = wrapper(key.masterKey());
      return wrap(wrapper, key.id(), wrapper.unwrap(key));
    });
  }

  @Override
  public CompletionStage<DataKey> unwrap(WrappedKey key) {
    return start(() -> wrapper(key.masterKey()).unwrap(key));
  }

  @Override
  public List<Expiry> expiringTokens() {
    return new TreeMap<>(vaults)
        .values().stream().flatMap(vault -> vault.expiringToken().stream()).toList();
  }

  /**
   * Renews the Vault tokens that are due, also those of unused keys. Blocks; call it from one
   * thread.
   */
  public void renewTokens(long nowNanos) {
    try {
      List<MasterKeyName> names = Stages.await(names());
      vaults.keySet().retainAll(names);
      names.forEach(name -> renewToken(name, nowNanos));
    } catch (KurveException failure) {
      LOG.warn("no Vault token can be renewed: {}", failure.oneLine());
    }
  }

  private void renewToken(MasterKeyName name, long nowNanos) {
    try {
      if (wrapper(name) instanceof TransitWrapper transit) {
        transit.vault().renewToken(nowNanos);
      }
    } catch (IOException | UncheckedIOException | KurveException unusable) {
      // Every use of the key reports the same error, and so does `kurve master-key list`.
      LOG.debug("master key {} has no token to renew: {}", name, unusable.getMessage());
    }
  }

  /** The result may become the only copy of the data key, so it is tried before it is stored. */
  private static WrappedKey wrap(Wrapper wrapper, UUID id, DataKey key) throws IOException {
    WrappedKey wrapped = wrapper.wrap(id, key);
    if (!wrapper.unwrap(wrapped).equals(key)) {
      throw unavailable(
          "master key " + wrapped.masterKey() + " does not return the key that it has wrapped",
          "check the address in its Vault settings");
    }
    return wrapped;
  }

  private Wrapper wrapper(MasterKeyName name) throws IOException {
    MasterKeyFolder keys =
        folder.orElseThrow(() ->
            unavailable(
                "master key " + name + " is missing: the MDS has no master keys",
                "start the MDS with --master-keys; on Kubernetes, add the key to `spec.masterKeys`"));
    MasterKeyFolder.Entry entry = keys.entry(name);
    if (entry.inVault() && !entry.versions().isEmpty()) {
      throw unavailable(
          "master key %s has both version files and Vault settings in %s"
              .formatted(name, keys.path()),
          "give the newer of the two keys another name");
    }
    if (entry.inVault()) {
      VaultSettings settings = VaultSettings.read(keys.vaultFile(name), name);
      return new TransitWrapper(
          name,
          settings,
          vaults.compute(
              name,
              (_, known) ->
                  known != null && known.uses(settings) ? known : new VaultClient(name, settings)));
    }
    if (entry.versions().isEmpty()) {
      throw unavailable(
          "master key %s is missing in %s".formatted(name, keys.path()),
          "check the spelling of the name, or restore the key into that folder from your copy");
    }
    return new FileWrapper(keys, name, entry.versions());
  }

  private <T> CompletionStage<T> start(Call<T> call) {
    if (!calls.tryAcquire()) {
      return CompletableFuture.failedStage(
          new KurveException(
              ErrorCode.OVERLOAD,
              MAX_CALLS + " requests are waiting for master keys",
              "try again later"));
    }
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return call.run();
          } catch (IOException | UncheckedIOException unreadable) {
            throw new KurveException(
                ErrorCode.KEY_UNAVAILABLE,
                "a file of the master keys can't be read: " + unreadable,
                "restore the file, and let the MDS's user read it",
                unreadable);
          } finally {
            calls.release();
          }
        },
        executor);
  }

  static KurveException unavailable(String text, String remedy) {
    return new KurveException(ErrorCode.KEY_UNAVAILABLE, text, remedy);
  }
}
