package io.kurve.objectstore;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class UploadBodyTest {
  static List<ByteBuffer> buffers() {
    byte[] bytes = "--abc--".getBytes(US_ASCII);
    return List.of(
        ByteBuffer.wrap(bytes, 2, 3),
        ByteBuffer.wrap(bytes).slice(1, 4).position(1),
        ByteBuffer.wrap(bytes, 2, 3).asReadOnlyBuffer(),
        ByteBuffer.allocateDirect(bytes.length).put(bytes).position(2).limit(5));
  }

  @ParameterizedTest
  @MethodSource("buffers")
  void onlyTheRemainingBytesAreSentAndHashed(ByteBuffer content) {
    UploadBody body = new UploadBody(content);

    assertThat(body.toRequestBody().contentStreamProvider().newStream()).hasContent("abc");
    assertThat(body.md5AsBase64()).isEqualTo("kAFQmDzST7DWlj99KOF/cg==");
    assertThat(content.remaining()).isEqualTo(3);
  }
}
