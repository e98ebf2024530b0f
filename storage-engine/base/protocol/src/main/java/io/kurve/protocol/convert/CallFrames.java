package io.kurve.protocol.convert;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kurve.protocol.frame.Frame;
import io.kurve.protocol.v1.CallHeader;
import java.nio.ByteBuffer;
import java.util.List;

/** Frames that carry one message, which another module encodes. */
public final class CallFrames {
  private CallFrames() {}

  public static byte[] header(List<ByteBuffer> parts) {
    return CallHeader.newBuilder().setPayloadCrc32C(Payloads.crc(parts)).build().toByteArray();
  }

  /**
   * @throws BadMessage if the message was damaged in transit
   */
  public static ByteBuffer message(Frame frame) {
    try {
      Payloads.verify(frame, CallHeader.parseFrom(frame.header()).getPayloadCrc32C());
      return frame.payload();
    } catch (InvalidProtocolBufferException unreadable) {
      throw new BadMessage("the header of a " + frame.type() + " is unreadable", unreadable);
    }
  }
}
