package io.kurve.simulation;

import static io.kurve.core.failure.Stages.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.fsprotocol.BucketSlices;
import io.kurve.fsprotocol.CloneSlices;
import io.kurve.fsprotocol.FileLimits;
import io.kurve.fsprotocol.FileMetadata;
import io.kurve.fsprotocol.MountKeys;
import io.kurve.fsprotocol.SealedSlices;
import io.kurve.fsprotocol.SliceStore;
import io.kurve.fsprotocol.v1.Batch;
import io.kurve.fsprotocol.v1.ChunkMap;
import io.kurve.fsprotocol.v1.Commit;
import io.kurve.fsprotocol.v1.DirectoryEntry;
import io.kurve.fsprotocol.v1.Empty;
import io.kurve.fsprotocol.v1.Extent;
import io.kurve.fsprotocol.v1.Feature;
import io.kurve.fsprotocol.v1.FileReply;
import io.kurve.fsprotocol.v1.FileRequest;
import io.kurve.fsprotocol.v1.Lookup;
import io.kurve.fsprotocol.v1.Make;
import io.kurve.fsprotocol.v1.OpenSession;
import io.kurve.fsprotocol.v1.ReadDirectory;
import io.kurve.fsprotocol.v1.ReadMap;
import io.kurve.fsprotocol.v1.Remove;
import io.kurve.fsprotocol.v1.Slice;
import io.kurve.fsprotocol.v1.SliceId;
import io.kurve.fsprotocol.v1.SliceIdRange;
import io.kurve.fsprotocol.v1.Slot;
import io.kurve.metaserver.records.Inode;
import io.kurve.metaserver.volume.Checksums;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** A session without a cache, for small files in the root directory. Calls block. */
final class SimMount implements AutoCloseable {
  private static final String HOST = "user";
  private static final List<Feature> FEATURES =
      List.of(Feature.INLINE_SLICES, Feature.ANCESTORS, Feature.ENCRYPTION);

  private final FileMetadata metadata;
  private final SliceStore slices;
  private final long session;
  private long sequence;

  SimMount(FileSystemSite site, SharedFileSystem fileSystem) {
    long id = fileSystem.id();
    metadata = request -> site.askMetaserver(id, served -> served.metadata(id).call(request));
    if (fileSystem.bucket().isEmpty()) {
      slices = new ServedSlices(site, id);
    } else {
      SliceStore objects =
          CloneSlices.servedBy(
              site.objects(),
              BucketSlices.prefix(SimBucket.URL, site.cluster().id(), fileSystem.uuid()),
              metadata);
      slices =
          fileSystem.masterKey().isEmpty()
              ? objects
              : new SealedSlices(objects, await(MountKeys.fetch(metadata, HOST)).slices());
    }
    session =
        call(FileRequest.newBuilder()
                .addAllFeatures(FEATURES)
                .setOpenSession(
                    OpenSession.newBuilder()
                        .setHost(HOST)
                        .setBootId("boot")
                        .setMountId(site.cluster().newRequestId())))
            .getSession();
  }

  private record ServedSlices(FileSystemSite site, long id) implements SliceStore {
    @Override
    public CompletionStage<Void> put(SliceId slice, ByteBuffer content) {
      return site.askMetaserver(id, served -> served.slices(id).put(slice, content.duplicate()));
    }

    @Override
    public CompletionStage<ByteBuffer> get(SliceId slice, int offset, int length) {
      return site.askMetaserver(id, served -> served.slices(id).get(slice, offset, length));
    }
  }

  void create(String name) {
    call(
        change()
            .setMake(
                Make.newBuilder()
                    .setParent(FileLimits.ROOT_INODE)
                    .setName(ByteString.copyFromUtf8(name))
                    .setMode(Inode.REGULAR)));
  }

  void remove(String name) {
    call(
        change()
            .setRemove(
                Remove.newBuilder()
                    .setParent(FileLimits.ROOT_INODE)
                    .setName(ByteString.copyFromUtf8(name))));
  }

  /**
   * @param inline whether the bytes go into the metadata volume first
   */
  void write(String name, int offset, ByteString bytes, boolean inline) {
    long inode =
        call(request()
                .setLookup(
                    Lookup.newBuilder()
                        .setParent(FileLimits.ROOT_INODE)
                        .setName(ByteString.copyFromUtf8(name))))
            .getAttributes()
            .getInode();
    SliceIdRange ids = call(change().setAllocateSliceIds(Empty.getDefaultInstance())).getSliceIds();
    SliceId id = SliceId.newBuilder().setId(ids.getFirst()).setToken(ids.getToken()).build();
    Commit.Builder commit =
        Commit.newBuilder()
            .setInode(inode)
            .setSlice(
                Slice.newBuilder()
                    .setId(id)
                    .setLength(bytes.size())
                    .addChecksums(Checksums.of(bytes.asReadOnlyByteBuffer())))
            .addExtents(
                Extent.newBuilder()
                    .setFileOffset(offset)
                    .setLength(bytes.size())
                    .setSlice(id.getId()));
    if (inline) {
      call(
          change()
              .setBatch(
                  Batch.newBuilder()
                      .addSteps(Batch.Step.newBuilder().setCommit(commit).setContent(bytes))));
    } else {
      await(slices.put(id, bytes.asReadOnlyByteBuffer()));
      call(change().setCommit(commit));
    }
  }

  FolderContent readAll() {
    FolderContent content = FolderContent.EMPTY;
    for (DirectoryEntry entry :
        call(request()
                .setReadDirectory(
                    ReadDirectory.newBuilder()
                        .setInode(FileLimits.ROOT_INODE)
                        .setAfterCookie(Inode.PARENT_COOKIE)
                        .setLimit(100)))
            .getDirectory()
            .getEntriesList()) {
      content =
          content.written(
              entry.getName().toStringUtf8(), 0, read(entry.getAttributes().getInode()));
    }
    return content;
  }

  private ByteString read(long inode) {
    ChunkMap map = map(inode);
    byte[] content = new byte[(int) map.getAttributes().getSize()];
    try {
      map.getExtentsList()
          .forEach(extent ->
              read(map, extent).get(content, (int) extent.getFileOffset(), extent.getLength()));
      return ByteString.copyFrom(content);
    } catch (KurveException failure) {
      if (failure.code() != ErrorCode.NOT_FOUND
          || map(inode).getSlicesList().equals(map.getSlicesList())) {
        throw failure;
      }
      // Compaction has replaced the slice.
      return read(inode);
    }
  }

  private ByteBuffer read(ChunkMap map, Extent extent) {
    SliceId id =
        map.getSlicesList().stream()
            .map(Slice::getId)
            .filter(one -> one.getId() == extent.getSlice())
            .findFirst()
            .orElseThrow();
    ByteString inline = await(metadata.call(request().setReadInline(id).build())).getValue();
    return inline.isEmpty()
        ? await(slices.get(id, extent.getSliceOffset(), extent.getLength()))
        : inline.substring(extent.getSliceOffset()).asReadOnlyByteBuffer();
  }

  private ChunkMap map(long inode) {
    return call(request().setReadMap(ReadMap.newBuilder().setInode(inode))).getMap();
  }

  List<String> check() {
    return call(FileRequest.newBuilder().setCheckData(Empty.getDefaultInstance()))
        .getCheck()
        .getProblemsList();
  }

  private FileRequest.Builder request() {
    return FileRequest.newBuilder().setSession(session).addAllFeatures(FEATURES);
  }

  private FileRequest.Builder change() {
    return request().setSlot(Slot.newBuilder().setSequence(++sequence));
  }

  private FileReply call(FileRequest.Builder request) {
    FileReply reply = await(metadata.call(request.build()));
    assertThat(reply.getErrno()).as("errno of %s", request.getOperationCase()).isZero();
    return reply;
  }

  @Override
  public void close() {
    try {
      call(request().setCloseSession(Empty.getDefaultInstance()));
    } catch (KurveException repeated) {
      // The first attempt has closed the session, and its answer was lost.
      assertThat(repeated.code()).isEqualTo(ErrorCode.FENCED);
    }
  }
}
