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
 * Signs and verifies the transactions that early replies hand to the mounts, with one epoch's key.
 * The next metaserver applies their raw writes to its store, so it must accept only what its
 * predecessor wrote for that journal position (F45).
 *
 * <p>Not safe for several threads.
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
