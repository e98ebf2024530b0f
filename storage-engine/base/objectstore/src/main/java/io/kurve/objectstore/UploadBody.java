package io.kurve.objectstore;

import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.utils.BinaryUtils;

/** The content of one PUT, which each attempt reads again. */
final class UploadBody {
  private final byte[] array;
  private final int offset;
  private final int length;

  /** Copies only a buffer that has no accessible array. */
  UploadBody(ByteBuffer content) {
    length = content.remaining();
    if (content.hasArray()) {
      array = content.array();
      offset = content.arrayOffset() + content.position();
    } else {
      array = BinaryUtils.copyBytesFrom(content);
      offset = 0;
    }
  }

  int length() {
    return length;
  }

  String md5AsBase64() {
    try {
      MessageDigest digest = MessageDigest.getInstance("MD5");
      digest.update(array, offset, length);
      return BinaryUtils.toBase64(digest.digest());
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("every JDK has MD5", impossible);
    }
  }

  RequestBody toRequestBody() {
    return RequestBody.fromContentProvider(
        () -> new ByteArrayInputStream(array, offset, length), length, "application/octet-stream");
  }
}
