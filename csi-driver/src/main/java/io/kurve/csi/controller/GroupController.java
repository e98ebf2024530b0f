package io.kurve.csi.controller;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.SnapshotHandle;
import io.kurve.core.metadata.SnapshotHandle.Kind;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.StorageHandle;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.csi.call.Calls;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.Clusters;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.InFlight;
import io.kurve.csi.v1.CreateVolumeGroupSnapshotRequest;
import io.kurve.csi.v1.CreateVolumeGroupSnapshotResponse;
import io.kurve.csi.v1.DeleteVolumeGroupSnapshotRequest;
import io.kurve.csi.v1.DeleteVolumeGroupSnapshotResponse;
import io.kurve.csi.v1.GetVolumeGroupSnapshotRequest;
import io.kurve.csi.v1.GetVolumeGroupSnapshotResponse;
import io.kurve.csi.v1.GroupControllerGetCapabilitiesRequest;
import io.kurve.csi.v1.GroupControllerGetCapabilitiesResponse;
import io.kurve.csi.v1.GroupControllerGrpc;
import io.kurve.csi.v1.Snapshot;
import io.kurve.csi.v1.VolumeGroupSnapshot;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Group snapshots: snapshots of volumes and file systems of one cluster, taken at one instant. */
public final class GroupController extends GroupControllerGrpc.GroupControllerImplBase {

  private static final Logger LOG = LoggerFactory.getLogger(GroupController.class);

  private static final int CREATE_DELETE_GET_VOLUME_GROUP_SNAPSHOT = 1;

  private final Clusters clusters;
  private final InFlight inFlight = new InFlight();

  public GroupController(Clusters clusters) {
    this.clusters = clusters;
  }

  @Override
  public void groupControllerGetCapabilities(
      GroupControllerGetCapabilitiesRequest request,
      StreamObserver<GroupControllerGetCapabilitiesResponse> out) {
    GroupControllerGetCapabilitiesResponse.Builder all =
        GroupControllerGetCapabilitiesResponse.newBuilder();
    all.addFeaturesBuilder().getCallBuilder().setNumber(CREATE_DELETE_GET_VOLUME_GROUP_SNAPSHOT);
    Calls.answer(out, all::build);
  }

  @Override
  public void createVolumeGroupSnapshot(
      CreateVolumeGroupSnapshotRequest request,
      StreamObserver<CreateVolumeGroupSnapshotResponse> out) {
    Calls.answer(
        out,
        () -> CreateVolumeGroupSnapshotResponse.newBuilder().setGroup(create(request)).build());
  }

  @Override
  public void getVolumeGroupSnapshot(
      GetVolumeGroupSnapshotRequest request, StreamObserver<GetVolumeGroupSnapshotResponse> out) {
    Calls.answer(
        out, () -> GetVolumeGroupSnapshotResponse.newBuilder().setGroup(get(request)).build());
  }

  @Override
  public void deleteVolumeGroupSnapshot(
      DeleteVolumeGroupSnapshotRequest request,
      StreamObserver<DeleteVolumeGroupSnapshotResponse> out) {
    Calls.answer(out, () -> delete(request));
  }

  private VolumeGroupSnapshot create(CreateVolumeGroupSnapshotRequest request)
      throws IOException, InterruptedException {
    String name = request.getName();
    CsiException.require(!name.isEmpty(), "name");
    List<StorageHandle> volumes = volumesOf(request);
    boolean sync = SnapshotCalls.wantsSync(request.getParametersMap());
    Cluster cluster = clusters.of(volumes.getFirst());
    VolumeGroupSnapshot group =
        inFlight.alone(
            "group snapshot " + name,
            () -> groupOf(SnapshotCalls.take(cluster, name, volumes, Kind.GROUP, sync)));
    LOG.info("{} is group snapshot {}", name, group.getHandle());
    return group;
  }

  /** Sorted, because a retry may list the volumes in another order. */
  private static List<StorageHandle> volumesOf(CreateVolumeGroupSnapshotRequest request) {
    CsiException.require(request.getVolumeHandlesCount() > 0, "source volume id");
    List<StorageHandle> volumes =
        request.getVolumeHandlesList().stream()
            .map(SnapshotCalls::source)
            .distinct()
            .sorted(Comparator.comparingLong(GroupController::idOf))
            .toList();
    if (volumes.stream().map(StorageHandle::cluster).distinct().count() > 1) {
      throw new CsiException(
          Status.Code.FAILED_PRECONDITION,
          "group snapshot " + request.getName() + " has volumes of several KurveClusters",
          "select only the claims of one cluster");
    }
    if (volumes.size() > Snapshots.MOST_PER_GROUP) {
      throw new CsiException(
          Status.Code.FAILED_PRECONDITION,
          "group snapshot %s has %d volumes".formatted(request.getName(), volumes.size()),
          "select at most " + Snapshots.MOST_PER_GROUP + " claims");
    }
    return volumes;
  }

  private VolumeGroupSnapshot get(GetVolumeGroupSnapshotRequest request) throws IOException {
    SnapshotHandle group =
        handleOf(request.getHandle()).orElseThrow(() -> notFound(request.getHandle()));
    Cluster cluster = clusters.of(group);
    List<Snapshot> members =
        new SnapshotCatalog(cluster)
            .all().stream().filter(snapshot -> isMember(snapshot, group)).toList();

    if (members.isEmpty()) {
      throw notFound(request.getHandle());
    }
    List<String> handles = members.stream().map(Snapshot::getHandle).toList();
    if (!Set.copyOf(handles).equals(Set.copyOf(request.getSnapshotHandlesList()))) {
      throw mismatch(request.getHandle(), "consists of " + String.join(", ", handles));
    }
    return groupOf(members);
  }

  /** Listed snapshots may be missing: an earlier attempt may have deleted some of the members. */
  private DeleteVolumeGroupSnapshotResponse delete(DeleteVolumeGroupSnapshotRequest request)
      throws IOException {
    Optional<SnapshotHandle> group = handleOf(request.getHandle());
    if (group.isEmpty()) {
      return DeleteVolumeGroupSnapshotResponse.getDefaultInstance();
    }
    Cluster cluster = clusters.of(group.get());
    List<Snapshot> all = new SnapshotCatalog(cluster).all();
    List<Snapshot> members = all.stream().filter(one -> isMember(one, group.get())).toList();
    if (members.isEmpty()) {
      return DeleteVolumeGroupSnapshotResponse.getDefaultInstance();
    }
    for (Snapshot snapshot : all) {
      String handle = snapshot.getHandle();
      boolean member = members.contains(snapshot);
      if (member != request.getSnapshotHandlesList().contains(handle)) {
        throw mismatch(request.getHandle(), (member ? "also has " : "does not have ") + handle);
      }
    }
    for (Snapshot member : members) {
      new SnapshotCatalog(cluster).delete(SnapshotCalls.snapshot(member.getHandle()).id());
    }
    LOG.info("group snapshot {} is deleted", request.getHandle());
    return DeleteVolumeGroupSnapshotResponse.getDefaultInstance();
  }

  private static Optional<SnapshotHandle> handleOf(String handle) {
    CsiException.require(!handle.isEmpty(), "group snapshot id");
    return Kind.GROUP.parse(handle);
  }

  private static long idOf(StorageHandle handle) {
    return switch (handle) {
      case VolumeHandle volume -> volume.volume().value();
      case FileSystemHandle fileSystem -> fileSystem.id();
    };
  }

  private static boolean isMember(Snapshot snapshot, SnapshotHandle group) {
    return snapshot.getGroupHandle().equals(group.toString());
  }

  private static VolumeGroupSnapshot groupOf(List<Snapshot> members) {
    return VolumeGroupSnapshot.newBuilder()
        .setHandle(members.getFirst().getGroupHandle())
        .addAllSnapshots(members)
        .setCreated(members.getFirst().getCreated())
        .setReady(true)
        .build();
  }

  private static CsiException notFound(String handle) {
    return new CsiException(
        Status.Code.NOT_FOUND,
        "no Kurve group snapshot has the handle " + handle,
        "check the handle in the VolumeGroupSnapshotContent");
  }

  private static CsiException mismatch(String handle, String difference) {
    return new CsiException(
        Status.Code.INVALID_ARGUMENT,
        "the listed snapshots do not match group snapshot %s, which %s"
            .formatted(handle, difference),
        "list exactly the group's snapshots in the VolumeGroupSnapshotContent");
  }
}
