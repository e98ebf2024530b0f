package io.kurve.backup;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;

/**
 * The object that completes a backup. Its table leads, hash by hash, to all of the backup's data.
 *
 * @param mac over all other fields; present if the backup is encrypted
 */
record Manifest(
    Description description,
    Instant finished,
    long uploadedBytes,
    RangeTable root,
    Optional<String> mac) {

  static Manifest signed(
      Description description,
      Instant finished,
      long uploadedBytes,
      RangeTable root,
      Optional<EncryptionKey> key) {
    Manifest unsigned = new Manifest(description, finished, uploadedBytes, root, Optional.empty());
    return new Manifest(description, finished, uploadedBytes, root, key.map(unsigned::macOf));
  }

  /** Throws unless the key is the backup's, and the manifest was written with it. */
  void authenticate(Optional<EncryptionKey> key) {
    String subject = "backup " + description.name() + " (" + description.id() + ")";
    EncryptionKey.require(subject, description.keyId(), key);
    if (!MessageDigest.isEqual(bytes(key.map(this::macOf)), bytes(mac))) {
      throw new KurveException(
          ErrorCode.BAD_STORE,
          "the manifest of " + subject + " was altered without the key",
          "use another backup, and check who can write to the bucket");
    }
  }

  private static byte[] bytes(Optional<String> mac) {
    return HexFormat.of().parseHex(mac.orElse(""));
  }

  private String macOf(EncryptionKey key) {
    return key.authenticate(fields().toBytes());
  }

  private Encoder fields() {
    Encoder out = new Encoder(ObjectKind.MANIFEST, description.format());
    description.write(out);
    out.time(finished).int64(uploadedBytes);
    root.write(out);
    return out;
  }

  byte[] encode() {
    Encoder out = fields();
    return out.optional(mac, out::hex).toBytesWithHash();
  }

  static Manifest decode(String key, byte[] content) {
    Decoder in = Decoder.withHash(key, content, ObjectKind.MANIFEST);
    return new Manifest(
        Description.read(in),
        in.time(),
        in.int64(),
        RangeTable.read(in),
        in.optional(() -> in.hex(Sha256.BYTES)));
  }

  Backup.Totals totals() {
    return new Backup.Totals(finished, (long) root.ranges() * Place.RANGE_BYTES, uploadedBytes);
  }

  Backup toBackup() {
    return new Backup(
        description.id(),
        description.name(),
        Backup.State.COMPLETE,
        Optional.of(description),
        Optional.of(totals()),
        Optional.empty());
  }
}
