package io.kurve.backup;

import io.kurve.core.failure.KurveException;
import java.nio.ByteBuffer;
import java.util.Optional;

/** How data is stored: one zstd frame, encrypted if there is a key. */
record Payload(Optional<EncryptionKey> key) {
  /** In one piece, as format 1 and copies of the metadata have it. */
  byte[] pack(BackupId owner, long position, byte[] plain) {
    byte[] frame = Compression.compress(plain);
    return key.map(present -> present.encrypt(owner, position, frame)).orElse(frame);
  }

  byte[] unpack(String object, BackupId owner, long position, byte[] packed, int length) {
    byte[] frame =
        key.isEmpty()
            ? packed
            : key.get().decrypt(owner, position, packed).orElseThrow(() -> forged(object));
    return Compression.decompress(object, ByteBuffer.wrap(frame), length);
  }

  /** A complete pack or index, with its header. */
  ByteBuffer encode(Part.Id id, byte[] plain) {
    ByteBuffer frame = Compression.compress(plain, ObjectKind.HEADER_BYTES);
    ByteBuffer object = key.isEmpty() ? frame : new FrameCipher(key.get(), id).encrypt(frame);
    return object.put(0, new Encoder(id.kind()).toBytes()).position(0);
  }

  byte[] decode(String object, Part.Id id, ByteBuffer body, int length) {
    if (length > Packing.MAX_PACK_BYTES) {
      throw Decoder.damaged(object, "is listed with more blocks than a pack can hold");
    }
    ByteBuffer frame =
        key.isEmpty()
            ? body
            : new FrameCipher(key.get(), id).decrypt(body).orElseThrow(() -> forged(object));
    return Compression.decompress(object, frame, length);
  }

  private static KurveException forged(String object) {
    return Decoder.damaged(object, "fails authentication");
  }
}
