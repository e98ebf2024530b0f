package io.kurve.metaserver.namespace;

import com.google.protobuf.UnsafeByteOperations;
import io.kurve.fsprotocol.v1.TailTransaction;
import io.kurve.metaserver.records.v1.EpochRecord;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Signs one epoch's transactions, because a successor applies their raw writes (F45). Not
 * thread-safe.
 */
final class TailSigner {
  private static final String ALGORITHM = "HmacSHA256";

  private final Mac mac;

  TailSigner(EpochRecord epoch) {
    try {
      mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(epoch.getKey().toByteArray(), ALGORITHM));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK lacks " + ALGORITHM, e);
    }
  }

  TailTransaction sign(long position, byte[] writes) {
    return TailTransaction.newBuilder()
        .setPosition(position)
        .setWrites(UnsafeByteOperations.unsafeWrap(writes))
        .setSignature(UnsafeByteOperations.unsafeWrap(signature(position, writes)))
        .build();
  }

  boolean isAuthentic(TailTransaction offered) {
    return MessageDigest.isEqual(
        signature(offered.getPosition(), offered.getWrites().toByteArray()),
        offered.getSignature().toByteArray());
  }

  private byte[] signature(long position, byte[] writes) {
    mac.update(ByteBuffer.allocate(Long.BYTES).putLong(position).array());
    return mac.doFinal(writes);
  }
}
