package io.kurve.fsprotocol.net;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kurve.core.security.CertificateRole;
import io.kurve.fsprotocol.BucketSlices;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.MetaserverReply;
import io.kurve.fsprotocol.v1.MetaserverRequest;
import io.kurve.fsprotocol.v1.Publication;
import io.kurve.fsprotocol.v1.Sessions;
import io.kurve.protocol.handshake.Peer;
import io.kurve.protocol.handshake.Role;
import io.kurve.testkit.object.InMemoryObjectStore;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Every role tries every operation of the .proto files. */
final class MetaserverRightsTest {
  private static final List<String> MAINTENANCE =
      List.of("evict", "check", "check_data", "adopt", "make_recovery_point");
  private static final Optional<CertificateRole> NODE = Optional.of(CertificateRole.NODE);

  private final Sessions.Builder listing = Sessions.newBuilder();
  private long nowNanos;

  private final MetaserverEndpoint.Served served =
      new MetaserverEndpoint.Served() {
        @Override
        public FileMetadata metadata(long fileSystem) {
          return _ ->
              CompletableFuture.completedStage(FileReply.newBuilder().setSessions(listing).build());
        }

        @Override
        public SliceStore slices(long fileSystem) {
          return new BucketSlices(new InMemoryObjectStore(), "");
        }
      };

  @ParameterizedTest
  @EnumSource
  void ruleS2ACertificateHasOnlyTheOperationsOfItsRole(CertificateRole role) throws Exception {
    List<String> expected = new ArrayList<>(operations().keySet());
    switch (role) {
      case ADMIN, MDS -> {}
      case NODE ->
          expected.removeIf(name -> MAINTENANCE.contains(name) || name.endsWith("publish"));
      case CLIENT ->
          expected.removeIf(name -> !MAINTENANCE.contains(name) && !name.equals("list_sessions"));
      case CHUNKSERVER, METASERVER, DISK_AGENT -> expected.clear();
    }

    assertThat(served(new MetaserverEndpoint(served), Optional.of(role))).isEqualTo(expected);
  }

  @Test
  void ruleS2APlainCallerHasEveryOperationButGetsNoKeys() throws Exception {
    List<String> expected = new ArrayList<>(operations().keySet());
    expected.remove("get_keys");

    assertThat(served(new MetaserverEndpoint(served), Optional.empty()))
        .as("add a new operation to Rights")
        .containsExactlyElementsOf(expected)
        .hasSizeGreaterThan(30);
  }

  @Test
  void ruleS8ANodeUsesAFileSystemOnlyWhileItIsPublished() throws Exception {
    MetaserverEndpoint endpoint = MetaserverEndpoint.publishedOnly(served, () -> nowNanos);
    assertThat(served(endpoint, NODE)).containsExactly("list_sessions");
    assertThat(served(endpoint, Optional.of(CertificateRole.ADMIN)))
        .contains("publish", "get_slice");
    assertThat(served(endpoint, Optional.empty())).contains("open_session", "get_slice");

    listing.addPublications(Publication.newBuilder().setHost("node-a"));
    assertThat(served(endpoint, NODE)).isEqualTo(served(new MetaserverEndpoint(served), NODE));

    listing.clearPublications();
    nowNanos += PublishedFileSystems.VALID_FOR.toNanos();
    assertThat(served(endpoint, NODE)).containsExactly("list_sessions");
  }

  private static List<String> served(
      MetaserverEndpoint endpoint, Optional<CertificateRole> certificate)
      throws InvalidProtocolBufferException {
    Peer caller = new Peer(Role.CLIENT, Optional.empty(), Optional.empty(), "test", certificate);
    List<String> served = new ArrayList<>();
    for (Map.Entry<String, MetaserverRequest> operation : operations().entrySet()) {
      ByteBuffer request = ByteBuffer.wrap(operation.getValue().toByteArray());
      MetaserverReply reply =
          MetaserverReply.parseFrom(
              ByteString.copyFrom(
                  await(endpoint.handle(caller, request)).stream()
                      .map(ByteString::copyFrom)
                      .toList()));
      if (!List.of("REFUSED", "FENCED").contains(reply.getFailure().getCode())) {
        served.add(operation.getKey());
      }
    }
    return served;
  }

  /** An empty request of each operation. */
  private static Map<String, MetaserverRequest> operations() {
    Map<String, MetaserverRequest> all = new TreeMap<>();
    for (FieldDescriptor field :
        MetaserverRequest.getDescriptor().getOneofs().getFirst().getFields()) {
      MetaserverRequest.Builder request = MetaserverRequest.newBuilder();
      all.put(field.getName(), request.setField(field, request.getField(field)).build());
    }
    all.remove("file");
    for (FieldDescriptor field : FileRequest.getDescriptor().getOneofs().getFirst().getFields()) {
      FileRequest.Builder file = FileRequest.newBuilder();
      file.setField(field, file.getField(field));
      all.put(field.getName(), MetaserverRequest.newBuilder().setFile(file).build());
    }
    return all;
  }
}
