package io.kurve.fsprotocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.TextFormat;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.MetaserverRequest;
import io.kurve.testkit.golden.GoldenFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Mounts and metaservers of different releases talk to each other, so no field may change. */
final class WireGoldenTest {

  private static final List<FileDescriptor> FILES =
      List.of(FileRequest.getDescriptor().getFile(), MetaserverRequest.getDescriptor().getFile());

  @ParameterizedTest
  @ValueSource(
      strings = {
        "wire-messages-v1",
        "wire-appends-v1",
        "wire-batches-v1",
        "wire-posix-v1",
        "wire-leases-v1",
        "wire-recalls-v1",
        "wire-tails-v1",
        "wire-whiteouts-v1"
      })
  void eachFieldIsEncodedAsInVersion1(String name) throws IOException {
    ByteArrayOutputStream encoded = new ByteArrayOutputStream();
    for (String line : samples(name)) {
      String[] typeAndField = line.split(" ", 2);
      DynamicMessage.Builder message = DynamicMessage.newBuilder(type(typeAndField[0]));
      TextFormat.merge(typeAndField[1], message);
      message.build().writeDelimitedTo(encoded);
    }
    new GoldenFile(WireGoldenTest.class, name + ".hex").assertWrites(encoded.toByteArray());
  }

  private static Descriptor type(String name) {
    return FILES.stream()
        .flatMap(file -> file.getMessageTypes().stream())
        .filter(type -> type.getName().equals(name))
        .findFirst()
        .orElseThrow(() -> new AssertionError("the message " + name + " is gone"));
  }

  private static List<String> samples(String name) throws IOException {
    try (InputStream in =
        Objects.requireNonNull(WireGoldenTest.class.getResourceAsStream("/" + name + ".txt"))) {
      return new String(in.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> !line.startsWith("#"))
          .toList();
    }
  }
}
