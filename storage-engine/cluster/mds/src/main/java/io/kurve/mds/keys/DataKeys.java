package io.kurve.mds.keys;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.ClusterFormat;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.MasterKeyStore;
import io.kurve.core.security.WrappedKey;
import io.kurve.mds.cluster.ClusterTable;
import io.kurve.mds.leadership.LeaderContext;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The leader's access to the master keys. Stages end on the loop, within the deadline. Unwrapped
 * keys are not cached, so a key that is taken away stops working at once.
 *
 * <p>A decision can't wait for Vault, so callers get their key before they write.
 */
public final class DataKeys {
  private final LeaderContext context;
  private final MasterKeyStore store;
  private final Supplier<Stream<WrappedKey>> inUse;

  /**
   * @param inUse the keys of all volumes
   */
  public DataKeys(LeaderContext context, Supplier<Stream<WrappedKey>> inUse) {
    this.context = context;
    this.store = context.ports().masterKeys();
    this.inUse = inUse;
  }

  /**
   * Draws a new data key. UNSUPPORTED before format 3, and unless TLS is required.
   *
   * @param subject for messages, such as "volume db"
   */
  public CompletionStage<WrappedKey> create(String subject, MasterKeyName masterKey) {
    String action = subject + " can't be encrypted";
    return context
        .gate()
        .read(() -> {
          requireFormat(action);
          requireTls(action);
          return masterKey;
        })
        .thenCompose(name -> ask(action, name, store.generate(name)))
        .thenCompose(key -> consistent(action, key));
  }

  /** For a caller that is to get the key. UNSUPPORTED unless TLS is required. */
  public CompletionStage<DataKey> unwrap(String subject, WrappedKey key) {
    String action = "the key of " + subject + " can't be unwrapped";
    return context
        .gate()
        .read(() -> {
          requireTls(action);
          return key;
        })
        .thenCompose(_ -> ask(action, key.masterKey(), store.unwrap(key)));
  }

  /**
   * As {@link #unwrap}, for a key that another cluster may have wrapped. The name of that cluster's
   * master key may be taken here, so every name is tried. Wrapping is authenticated, so a wrong
   * master key yields nothing.
   */
  public CompletionStage<DataKey> unwrapUnderAnyName(String subject, WrappedKey key) {
    // After a rotation, the old version may be retired, but a volume still has the same key.
    CompletionStage<DataKey> underOwnName =
        ifUnavailable(
            unwrap(subject, key),
            refusal ->
                inUse
                    .get()
                    .filter(current -> current.id().equals(key.id()) && !current.equals(key))
                    .findFirst()
                    .map(current -> unwrap(subject, current))
                    .orElseGet(() -> CompletableFuture.failedStage(refusal)));
    return ifUnavailable(
        underOwnName,
        refusal -> names().thenCompose(names -> tryOtherNames(subject, key, names, refusal)));
  }

  private CompletionStage<DataKey> tryOtherNames(
      String subject, WrappedKey key, List<MasterKeyName> names, KurveException refusal) {
    CompletionStage<DataKey> result =
        CompletableFuture.failedStage(
            new KurveException(
                ErrorCode.KEY_UNAVAILABLE,
                refusal.text(),
                "if another cluster wrote the data, add that cluster's master key under a new name, such as the file old.%d, and replace no key, then import with --master-key and a key of this cluster; otherwise %s"
                    .formatted(key.version(), refusal.cure()),
                refusal));
    for (MasterKeyName name : names) {
      if (!name.equals(key.masterKey())) {
        CompletionStage<DataKey> others = result;
        result = ifUnavailable(unwrap(subject, key.under(name)), _ -> others);
      }
    }
    return result;
  }

  private static CompletionStage<DataKey> ifUnavailable(
      CompletionStage<DataKey> attempt,
      Function<KurveException, CompletionStage<DataKey>> alternative) {
    return attempt.exceptionallyCompose(failure ->
        LeaderContext.cause(failure) instanceof KurveException known
                && known.code() == ErrorCode.KEY_UNAVAILABLE
            ? alternative.apply(known)
            : CompletableFuture.failedStage(failure));
  }

  public CompletionStage<WrappedKey> rewrap(String subject, WrappedKey key) {
    String action = "the key of " + subject + " can't be rewrapped";
    return ask(action, key.masterKey(), store.rewrap(key))
        .thenCompose(rewrapped -> consistent(action, rewrapped));
  }

  /** Fails if the key can't be unwrapped now. */
  public CompletionStage<Void> verify(String action, WrappedKey key) {
    return ask(action, key.masterKey(), store.unwrap(key)).thenAccept(_ -> {});
  }

  public CompletionStage<Integer> newestVersion(String action, MasterKeyName name) {
    return ask(action, name, store.newestVersion(name));
  }

  public CompletionStage<List<MasterKeyName>> names() {
    return context.soon(store.names());
  }

  /** Why no caller gets any key now, if that is so. */
  public Optional<KurveException> withoutTls(String action) {
    return context.ports().requiresTls().getAsBoolean()
        ? Optional.empty()
        : Optional.of(
            new KurveException(
                ErrorCode.UNSUPPORTED,
                action + ": encryption needs the TLS mode required, which this MDS does not have",
                "run the cluster with --tls-dir in that mode; on Kubernetes, set `spec.tls.mode` to Required"));
  }

  /**
   * Refuses a version that has been replaced by other content. Otherwise some volumes would need
   * the old content and some the new, and no folder could serve them all.
   */
  private CompletionStage<WrappedKey> consistent(String action, WrappedKey key) {
    return inUse
        .get()
        .filter(other -> other.masterKey().equals(key.masterKey()))
        .filter(other -> other.version() == key.version())
        .findFirst()
        .map(other -> verify(action, other).thenApply(_ -> key))
        .orElseGet(() -> CompletableFuture.completedStage(key));
  }

  private void requireTls(String action) {
    withoutTls(action)
        .ifPresent(refusal -> {
          throw refusal;
        });
  }

  private void requireFormat(String action) {
    int format = context.table(ClusterTable.class).format();
    if (format < ClusterFormat.WITH_ENCRYPTION) {
      throw new KurveException(
          ErrorCode.UNSUPPORTED,
          action + ": encryption needs format 3, and this cluster has format " + format,
          "run `kurve cluster upgrade`; on Kubernetes, set `spec.formatVersion` to 3");
    }
  }

  private <T> CompletionStage<T> ask(String action, MasterKeyName name, CompletionStage<T> answer) {
    return context
        .soon(answer)
        .exceptionallyCompose(failure ->
            CompletableFuture.failedStage(
                LeaderContext.cause(failure) instanceof KurveException known
                    ? explained(action, name, known)
                    : failure));
  }

  private static KurveException explained(String action, MasterKeyName name, KurveException cause) {
    return cause.code() == ErrorCode.DEADLINE_EXCEEDED
        ? new KurveException(
            ErrorCode.KEY_UNAVAILABLE,
            action + ": master key " + name + " did not answer in time",
            "check Vault, or the disk with the MDS's folder of master keys",
            cause)
        : new KurveException(cause.code(), action + ": " + cause.text(), cause.cure(), cause);
  }
}
