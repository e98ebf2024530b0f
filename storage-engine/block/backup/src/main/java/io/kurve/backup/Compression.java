package io.kurve.backup;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** One zstd frame with its checksum. All buffers wrap whole arrays. */
final class Compression {
  private static final int LEVEL = 3;

  /** A block of zstd takes at least 4 bytes, and holds at most 128 KiB. */
  private static final long MAX_RATIO = 32 << 10;

  private Compression() {}

  /** The frame begins at the result's position, after free space for a header. */
  static ByteBuffer compress(byte[] plain, int headerBytes) {
    try (ZstdCompressCtx zstd = new ZstdCompressCtx()) {
      int bound = Math.toIntExact(Zstd.compressBound(plain.length));
      byte[] target = new byte[headerBytes + bound];
      int length =
          zstd.setLevel(LEVEL)
              .setChecksum(true)
              .compressByteArray(target, headerBytes, bound, plain, 0, plain.length);
      return ByteBuffer.wrap(target, headerBytes, length);
    } catch (LinkageError unloadable) {
      throw noZstd(unloadable);
    }
  }

  @SuppressWarnings("ByteBufferBackingArray") // The buffer wraps a whole array.
  static byte[] compress(byte[] plain) {
    ByteBuffer frame = compress(plain, 0);
    return Arrays.copyOf(frame.array(), frame.limit());
  }

  @SuppressWarnings("ByteBufferBackingArray") // The buffer wraps a whole array.
  static byte[] decompress(String object, ByteBuffer frame, int length) {
    if (length < 0) {
      throw Decoder.damaged(object, "has a negative length");
    }
    try (ZstdDecompressCtx zstd = new ZstdDecompressCtx()) {
      if (!frame.hasRemaining()
          || length > frame.remaining() * MAX_RATIO
          || Zstd.getFrameContentSize(frame.array(), frame.position(), frame.remaining())
              != length) {
        throw Decoder.damaged(object, "cannot be decompressed to " + length + " bytes");
      }
      byte[] plain = new byte[length];
      int found =
          zstd.decompressByteArray(
              plain, 0, length, frame.array(), frame.position(), frame.remaining());
      if (found != length) {
        throw Decoder.damaged(object, "holds " + found + " bytes instead of " + length);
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
