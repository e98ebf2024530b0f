package io.kurve.protocol.handshake;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ChunkserverId;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.ReplicaId;
import io.kurve.core.id.StoreGeneration;
import io.kurve.core.id.StoreId;
import io.kurve.core.security.CertificateRole;
import io.kurve.protocol.convert.Ids;
import io.kurve.protocol.tls.ServerTransport;
import io.kurve.protocol.v1.Challenge;
import io.kurve.protocol.v1.Hello;
import io.kurve.protocol.v1.Proof;
import java.security.SecureRandom;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The answering side of one handshake: {@link #hello}, then {@link #proof}, each once. A refusal is
 * a {@link KurveException} that names what the asker said and what this server is.
 */
public final class ServerHandshake {
  public static final int VERSION = 1;
  static final int NONCE_BYTES = 32;

  private final Identity self;
  private final String callerAddress;
  private final ServerTransport transport;
  private @Nullable Transcript transcript;
  private @Nullable Peer claimed;

  public ServerHandshake(Identity self, String callerAddress, ServerTransport transport) {
    this.transport = transport;
    this.self = self;
    this.callerAddress = callerAddress;
  }

  public Challenge hello(byte[] bytes) {
    if (transcript != null) {
      throw outOfOrder("a second Hello");
    }
    Hello hello;
    try {
      hello = Hello.parseFrom(bytes);
    } catch (InvalidProtocolBufferException garbage) {
      throw new KurveException(
          ErrorCode.REFUSED, "the Hello of " + callerAddress + " can't be read", "", garbage);
    }
    check(hello);
    claimed = peer(hello);
    byte[] nonce = new byte[NONCE_BYTES];
    new SecureRandom().nextBytes(nonce);
    Challenge.Builder challenge =
        Challenge.newBuilder()
            .setProtocolVersion(VERSION)
            .setRole(Ids.role(self.role()))
            .setNonce(ByteString.copyFrom(nonce));
    self.store().ifPresent(store -> challenge.setStore(Ids.uuid(store.value())));
    self.generation().ifPresent(start -> challenge.setStoreGeneration(start.value()));
    transcript = new Transcript(key(), bytes, challenge.build());
    return challenge.setProof(ByteString.copyFrom(transcript.serverProof())).build();
  }

  private void check(Hello hello) {
    if (hello.getProtocolVersion() != VERSION) {
      throw Refusal.otherVersion(callerAddress, hello.getProtocolVersion());
    }
    if (hello.getNonce().size() != NONCE_BYTES) {
      throw new KurveException(
          ErrorCode.REFUSED, "the Hello of " + callerAddress + " has no valid nonce", "");
    }
    ClusterId cluster = new ClusterId(Ids.uuid(hello.getCluster()));
    if (!cluster.equals(self.cluster())) {
      throw new KurveException(
          ErrorCode.REFUSED,
          caller(hello)
              + " belongs to cluster "
              + cluster
              + ", the "
              + self.role()
              + " that it contacted belongs to cluster "
              + self.cluster(),
          "correct the address or the cluster id in the configuration");
    }
    transport
        .certificate()
        .ifPresentOrElse(role -> checkCertificate(hello, role), () -> checkPlain(hello));
    if (hello.hasTargetStore()) {
      StoreId wanted = new StoreId(Ids.uuid(hello.getTargetStore()));
      if (!self.store().equals(Optional.of(wanted))) {
        throw wrongStore(wanted, self.store());
      }
    }
  }

  /** The key that the proofs use; none inside TLS. */
  private Optional<ClusterKey> key() {
    return transport.certificate().isPresent() ? Optional.empty() : Optional.of(self.key());
  }

  private static void checkCertificate(Hello hello, CertificateRole certificate) {
    if (!Ids.role(hello.getRole()).suits(certificate)) {
      throw new KurveException(
          ErrorCode.REFUSED,
          caller(hello) + " has a certificate with the role " + certificate.word(),
          "give it the TLS folder of its own role");
    }
  }

  private void checkPlain(Hello hello) {
    boolean server = Ids.role(hello.getRole()).isServer();
    if (self.credentials().key().isEmpty()
        || self.credentials().tls().filter(tls -> !tls.admitsPlain(server)).isPresent()) {
      throw new KurveException(
          ErrorCode.REFUSED,
          caller(hello) + " does not use TLS, which the " + self.role() + " requires of it",
          "use Kurve 0.5.0 or later with a TLS folder: --tls-dir for a server, `tls:` in the"
              + " cluster file for commands, or TlsCredentials for the embedded client");
    }
    String fingerprint = self.key().fingerprint();
    if (!hello.getKeyFingerprint().equals(fingerprint)) {
      throw new KurveException(
          ErrorCode.REFUSED,
          caller(hello)
              + " has a key with fingerprint '"
              + printable(hello.getKeyFingerprint())
              + "', the "
              + self.role()
              + " that it contacted has a key with fingerprint '"
              + fingerprint
              + "'",
          "use the key file that was created with the cluster on both sides");
    }
  }

  /** The text goes to the asker, whom its own port tells nothing. */
  private static String caller(Hello hello) {
    return "the calling " + Ids.role(hello.getRole());
  }

  static KurveException wrongStore(StoreId wanted, Optional<StoreId> present) {
    return new KurveException(
        ErrorCode.REFUSED,
        "store "
            + wanted
            + " was requested, but this server has "
            + present.map(store -> "store " + store).orElse("no store"),
        "ask the MDS where the store is now");
  }

  private Peer peer(Hello hello) {
    Optional<StoreId> store =
        hello.hasStore() ? Optional.of(new StoreId(Ids.uuid(hello.getStore()))) : Optional.empty();
    Optional<ReplicaId> replica =
        hello.getChunkserverId() < 1
            ? Optional.empty()
            : store.map(s -> new ReplicaId(new ChunkserverId(hello.getChunkserverId()), s));
    Optional<StoreGeneration> generation =
        store.isEmpty() || hello.getStoreGeneration() < 0
            ? Optional.empty()
            : Optional.of(new StoreGeneration(hello.getStoreGeneration()));
    return new Peer(
        Ids.role(hello.getRole()), replica, generation, callerAddress, transport.certificate());
  }

  public Peer proof(Proof proof) {
    if (transcript == null || claimed == null) {
      throw outOfOrder("a Proof without a Hello");
    }
    if (!Transcript.same(proof.getProof().toByteArray(), transcript.clientProof())) {
      throw new KurveException(
          ErrorCode.REFUSED,
          callerAddress
              + " could not prove that it has "
              + key().map(ClusterKey::toString).orElse("a certificate")
              + " of this cluster",
          "use the key file that was created with the cluster on both sides");
    }
    transport.admitted(claimed.role().isServer());
    return claimed;
  }

  /** What the asker shows with each call from now on. */
  public byte[] sessionProof() {
    if (transcript == null) {
      throw outOfOrder("a session without a Hello");
    }
    return transcript.sessionProof();
  }

  private KurveException outOfOrder(String what) {
    return new KurveException(ErrorCode.REFUSED, what + " came from " + callerAddress, "");
  }

  private static String printable(String text) {
    return text.length() > 16 ? text.substring(0, 16) + "..." : text;
  }
}
