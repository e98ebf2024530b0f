package io.kurve.protocol.handshake;

import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreId;
import io.kurve.core.security.TlsState;
import io.kurve.protocol.tls.TlsCredentials;
import java.util.Optional;

/**
 * What this process shows on its connections.
 *
 * @param store what a chunkserver has from the start
 * @param chunkserver what it gets when it registers
 */
public record Identity(
    ClusterId cluster,
    Credentials credentials,
    Role role,
    Optional<StoreId> store,
    Optional<StoreGeneration> generation,
    Optional<ChunkserverId> chunkserver) {

  /** With the cluster key alone. */
  public Identity(
      ClusterId cluster,
      ClusterKey key,
      Role role,
      Optional<StoreId> store,
      Optional<StoreGeneration> generation,
      Optional<ChunkserverId> chunkserver) {
    this(cluster, Credentials.of(key), role, store, generation, chunkserver);
  }

  public static Identity of(ClusterId cluster, ClusterKey key, Role role) {
    return of(cluster, Credentials.of(key), role);
  }

  public static Identity of(ClusterId cluster, Credentials credentials, Role role) {
    return new Identity(
        cluster, credentials, role, Optional.empty(), Optional.empty(), Optional.empty());
  }

  public static Identity ofStore(
      ClusterId cluster, ClusterKey key, StoreId store, StoreGeneration generation) {
    return ofStore(cluster, Credentials.of(key), store, generation);
  }

  public static Identity ofStore(
      ClusterId cluster, Credentials credentials, StoreId store, StoreGeneration generation) {
    return new Identity(
        cluster,
        credentials,
        Role.CHUNKSERVER,
        Optional.of(store),
        Optional.of(generation),
        Optional.empty());
  }

  /** The same after registration: peers take it for this replica. */
  public Identity registeredAs(ChunkserverId id) {
    return new Identity(cluster, credentials, role, store, generation, Optional.of(id));
  }

  /**
   * @throws IllegalStateException when this identity has only a certificate
   */
  public ClusterKey key() {
    return credentials
        .key()
        .orElseThrow(() -> new IllegalStateException("this identity has no cluster key"));
  }

  /** The TLS files in use now; empty without any. */
  public Optional<TlsState> tlsState() {
    return credentials.tls().map(TlsCredentials::state);
  }

  public Optional<ReplicaId> replica() {
    return chunkserver.flatMap(id -> store.map(s -> new ReplicaId(id, s)));
  }
}
