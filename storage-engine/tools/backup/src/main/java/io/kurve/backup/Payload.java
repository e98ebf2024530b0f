package io.kurve.backup;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdException;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.util.Optional;

/** How data is stored: one zstd frame, encrypted if there is a key. */
record Payload(Optional<EncryptionKey> key) {
  private static final int LEVEL = 3;

  byte[] pack(BackupId owner, long position, byte[] plain) {
    try (ZstdCompressCtx zstd = new ZstdCompressCtx()) {
      byte[] frame = zstd.setLevel(LEVEL).setChecksum(true).compress(plain);
      return key.map(present -> present.encrypt(owner, position, frame)).orElse(frame);
    } catch (LinkageError unloadable) {
      throw noZstd(unloadable);
    }
  }

  byte[] unpack(String object, BackupId owner, long position, byte[] packed, int length) {
    byte[] frame =
        key.isEmpty()
            ? packed
            : key.get()
                .decrypt(owner, position, packed)
                .orElseThrow(() -> Decoder.damaged(object, "fails authentication"));
    try {
      byte[] plain = Zstd.decompress(frame, length);
      if (plain.length != length) {
        throw Decoder.damaged(object, "holds " + plain.length + " bytes instead of " + length);
      }
      return plain;
    } catch (ZstdException malformed) {
      throw Decoder.damaged(object, "cannot be decompressed: " + malformed.getMessage());
    } catch (LinkageError unloadable) {
      throw noZstd(unloadable);
    }
  }

  private static KurveException noZstd(LinkageError cause) {
    return new KurveException(
        ErrorCode.UNSUPPORTED,
        "the zstd library cannot be loaded: " + cause.toString().replace('\n', ' '),
        "the library is unpacked into /tmp, which needs 1 MiB free and must not be mounted with noexec",
        cause);
  }
}
