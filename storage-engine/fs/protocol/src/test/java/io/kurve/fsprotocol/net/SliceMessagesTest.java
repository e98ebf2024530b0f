package io.kurve.fsprotocol.net;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.v1.MetaserverReply;
import io.kurve.fsprotocol.v1.MetaserverRequest;
import io.kurve.fsprotocol.v1.PutSlice;
import io.kurve.fsprotocol.v1.SliceId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SliceMessagesTest {
  private static final SliceId SLICE = SliceId.newBuilder().setId(4097).setToken(-1).build();

  @ParameterizedTest
  @ValueSource(ints = {1, 127, 128, FileLimits.BLOCK_BYTES})
  void theBytesAreThoseOfProtobuf(int length) {
    ByteString content = ByteString.copyFrom(new byte[length]);
    MetaserverRequest request =
        MetaserverRequest.newBuilder()
            .setFileSystem(3)
            .setPutSlice(PutSlice.newBuilder().setSlice(SLICE).setContent(content))
            .build();

    assertThat(SliceMessages.encode(3, SLICE, content).equals(request.toByteString())).isTrue();
    MetaserverReply reply = MetaserverReply.newBuilder().setContent(content).build();
    assertThat(SliceMessages.encode(reply).equals(reply.toByteString())).isTrue();
  }

  @Test
  void theContentIsNotCopied() {
    byte[] content = new byte[FileLimits.BLOCK_BYTES];
    ByteString encoded = SliceMessages.encode(3, SLICE, UnsafeByteOperations.unsafeWrap(content));
    content[0] = 7;

    assertThat(encoded.asReadOnlyByteBufferList().getLast().slice().get(0)).isEqualTo((byte) 7);
  }
}
