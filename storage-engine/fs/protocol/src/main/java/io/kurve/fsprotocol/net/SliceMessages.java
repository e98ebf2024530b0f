package io.kurve.fsprotocol.net;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.kurve.fsprotocol.v1.MetaserverReply;
import io.kurve.fsprotocol.v1.MetaserverRequest;
import io.kurve.fsprotocol.v1.PutSlice;
import io.kurve.fsprotocol.v1.SliceId;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Encodes the messages that carry a slice, without copying the slice's bytes as protobuf would. */
final class SliceMessages {
  private static final int LENGTH_DELIMITED = 2;

  private SliceMessages() {}

  static ByteString encode(long fileSystem, SliceId slice, ByteString content) {
    ByteString put =
        withField(
            PutSlice.newBuilder().setSlice(slice).build().toByteString(),
            PutSlice.CONTENT_FIELD_NUMBER,
            content);
    return withField(
        MetaserverRequest.newBuilder().setFileSystem(fileSystem).build().toByteString(),
        MetaserverRequest.PUT_SLICE_FIELD_NUMBER,
        put);
  }

  static ByteString encode(MetaserverReply reply) {
    return reply.hasContent()
        ? withField(ByteString.EMPTY, MetaserverReply.CONTENT_FIELD_NUMBER, reply.getContent())
        : reply.toByteString();
  }

  private static ByteString withField(ByteString message, int field, ByteString value) {
    byte[] prefix =
        new byte
            [CodedOutputStream.computeTagSize(field)
                + CodedOutputStream.computeUInt32SizeNoTag(value.size())];
    CodedOutputStream out = CodedOutputStream.newInstance(prefix);
    try {
      out.writeTag(field, LENGTH_DELIMITED);
      out.writeUInt32NoTag(value.size());
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return message.concat(ByteString.copyFrom(prefix)).concat(value);
  }
}
