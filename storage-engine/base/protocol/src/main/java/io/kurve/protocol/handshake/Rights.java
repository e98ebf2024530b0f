package io.kurve.protocol.handshake;

import static io.kurve.core.security.CertificateRole.ADMIN;
import static io.kurve.core.security.CertificateRole.CHUNKSERVER;
import static io.kurve.core.security.CertificateRole.CLIENT;
import static io.kurve.core.security.CertificateRole.MDS;
import static io.kurve.core.security.CertificateRole.METASERVER;
import static io.kurve.core.security.CertificateRole.NODE;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.security.CertificateRole;
import io.kurve.protocol.frame.FrameType;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Who may make which call (rule S2). A call is named {@code SERVICE/METHOD}: a gRPC method by its
 * full name, and the others by {@link #frame} and {@link #metaserverCall}. A call without a row is
 * refused.
 *
 * <p>Under TLS, the certificate's role decides. A plain caller is judged by the role that it
 * claims, which stops only mistakes: anyone with the cluster key can claim any role.
 */
public final class Rights {
  private static final String FRAMES = "frame";
  private static final String METASERVER_CALLS = "metaserver";

  private record Row(Set<CertificateRole> certified, Set<Role> plain) {}

  private static final Map<String, Row> TABLE = table();

  private Rights() {}

  private static Map<String, Row> table() {
    Table table = new Table();
    volumes(table);
    fileSystems(table);
    cluster(table);
    servers(table);
    frames(table);
    metaserverCalls(table);
    return Map.copyOf(table.rows);
  }

  // The metaserver's rights outside its registry are those that recovery points need.
  private static void volumes(Table table) {
    table
        .grpc("Metadata", Role.CLIENT, Role.VOLUME_HOST, Role.CLI)
        .allow("Open Renew Close Segment Placements Volume", admins(CLIENT, METASERVER, NODE))
        .allow("ExchangeSyncs", admins(NODE));
    table
        .grpc("VolumeAdmin", Role.CLIENT, Role.CLI)
        .allow("List Delete", admins(CLIENT, METASERVER))
        .allow("Create Info Resize Limit Undelete Purge Policy", admins(CLIENT))
        .allow("Fence", admins(CLIENT, NODE))
        .allow("ChangePolicy ConfirmClock Drain MasterKeys", admins());
    table
        .grpc("Provisioning", Role.CLIENT, Role.CLI)
        .allow("Provisioned RecordFileSystem", admins(CLIENT, NODE))
        .allow("ReportFileSystem", admins(NODE))
        .allow("Provision AllProvisioned Room", admins(CLIENT))
        .allow("Claims", admins(CLIENT, METASERVER))
        .allow("Publish Unpublish AnnounceClaims SavedClaims SaveClaims", admins());
    table
        .grpc("Snapshots", Role.CLIENT, Role.CLI)
        .allow("SnapshotById ChangedBlocks CreateReader", admins(CLIENT, METASERVER))
        .allow("SyncVolumes CreateSnapshots ListSnapshots SnapshotByName", admins(CLIENT))
        .allow("DeleteSnapshot CloneVolume Rollback Flatten OriginOf Origins", admins(CLIENT));
  }

  private static void fileSystems(Table table) {
    table
        .grpc("FileSystems", Role.CLIENT, Role.VOLUME_HOST, Role.CLI)
        .allow("FileSystemByName FileSystemById CurrentFileSystem Locate", admins(CLIENT, NODE))
        .allow("ReportHost", EnumSet.of(NODE))
        .allow("CreateFileSystemSnapshots ListFileSystemSnapshots", admins(CLIENT, METASERVER))
        .allow("DeleteFileSystemSnapshot DropBlockSnapshots", admins(CLIENT, METASERVER))
        .allow("CreateFileSystem ListFileSystems ResizeFileSystem DeleteFileSystem", admins(CLIENT))
        .allow("RestoreFileSystem PurgeFileSystem RecoverFileSystem", admins(CLIENT))
        .allow("FileSystemNotices FileSystemSnapshotById FileSystemSnapshotByName", admins(CLIENT))
        .allow("CloneFileSystem AdoptFileSystem RollbackFileSystem", admins(CLIENT))
        .allow("FlattenFileSystem UpgradeFileSystem ReleasePin", admins(CLIENT));
    // No plain caller gets a key.
    table.grpc("FileSystems").allow("UnwrapKey", admins(CLIENT));
  }

  private static void cluster(Table table) {
    Role[] inspectors = {Role.CLIENT, Role.CHUNKSERVER, Role.MDS, Role.VOLUME_HOST, Role.CLI};
    table
        .grpc("ClusterInspection", inspectors)
        .allow("Status Disks Copysets Leader Activity", admins(CLIENT));
    table.grpc("Versions", inspectors).allow("ListVersions", admins(CLIENT));
    table.grpc("TlsInspection", inspectors).allow("ListTls", admins(CLIENT));
    table.grpc("SpaceUsage", Role.CLIENT, Role.CLI).allow("Usage", admins(CLIENT));
    table
        .grpc("Pools", Role.CLIENT, Role.CLI)
        .allow("ListPools", admins(CLIENT))
        .allow("CreatePool SetFailureDomain SetSnapshotReserve RaiseReplicas RemovePool", admins());
    table
        .grpc("Scrubbing", Role.CLIENT, Role.CLI)
        .allow("ScrubPolicy ScrubStatus", admins(CLIENT))
        .allow("ChangeScrubPolicy StartScrub", admins());
    table
        .grpc("FormatUpgrade", Role.CLIENT, Role.CLI)
        .allow("Format", admins(CLIENT))
        .allow("UpgradeFormat", admins());
    table.grpc("ClusterRecovery", Role.CLIENT, Role.CLI).allow("Recover RecoverCopysets", admins());
    table
        .grpc("Maintenance", Role.CLI)
        .allow("PermitStop EndStop RemoveDisk RebuildLimits ChangeRebuildLimits", admins());
  }

  private static void servers(Table table) {
    table
        .grpc("ChunkserverRegistry", Role.CHUNKSERVER)
        .allow("Register Heartbeat PermitErase", EnumSet.of(CHUNKSERVER));
    // Without TLS, a metaserver claims to be a client.
    table
        .grpc("MetaserverRegistry", Role.CLIENT)
        .allow("MetaserverHeartbeat CreationSucceeded CreationFailed", EnumSet.of(METASERVER))
        .allow("GrowMetadataVolume PrefixEmptied PinOrderDone Flattened", EnumSet.of(METASERVER));
    table
        .grpc("ChunkserverCommands", Role.MDS)
        .allow("CreateCopyset Grant PurgeVolume ChunksOf Contents Succeed", EnumSet.of(MDS))
        .allow("ChangeMembership PurgeReplica SnapshotStep ChangedBlocks Usage", EnumSet.of(MDS))
        .allow("Verify PrepareComparison Mark Digests", EnumSet.of(MDS))
        .allow("WriteMetadataCopy ReadMetadataCopy", EnumSet.of(MDS));
    table
        .grpc("DiskAgent", Role.CLI)
        .allow("Disks Format Wipe Mark Unmark Fingerprint Stores", admins());
    table.grpc("VolumeHost", Role.CLI).allow("Attach Detach List Info Resize", admins(NODE));
    table.grpc("Mounts", Role.CLI).allow("Mount Unmount List Warmup", admins(NODE));
  }

  private static void frames(Table table) {
    table
        .service(FRAMES, Role.values())
        .allow("PING", admins(CLIENT, METASERVER, NODE, CHUNKSERVER))
        .allow("DATA_REQUEST", admins(CLIENT, METASERVER, NODE))
        .allow("CALL_REQUEST", admins(CLIENT, NODE));
    table
        .service(FRAMES, Role.CHUNKSERVER)
        .allow("PEER_REQUEST REPLICA_REQUEST", EnumSet.of(CHUNKSERVER));
  }

  private static void metaserverCalls(Table table) {
    Set<CertificateRole> mounts = admins(NODE);
    table
        .service(METASERVER_CALLS, Role.values())
        .allow("open_session renew watch report_tail close_session", mounts)
        .allow("put_slice get_slice list_ancestors", mounts)
        .allow("lookup get_attributes open read_link read_directory get_xattr list_xattrs", mounts)
        .allow("read_map test_lock get_usage seek read_inline make link remove rename", mounts)
        .allow("set_attributes set_xattr remove_xattr fallocate commit allocate_slice_ids", mounts)
        .allow("reserve_credit lock unlock append note_accesses batch", mounts)
        .allow("list_sessions", admins(CLIENT, NODE))
        .allow("evict check check_data adopt make_recovery_point", admins(CLIENT))
        .allow("publish unpublish", admins());
    // A file system stays served after the TLS mode is lowered, but no plain caller gets its keys.
    table.service(METASERVER_CALLS).allow("get_keys", mounts);
  }

  /** The role {@code mds} administers too, because {@code kubectl kurve} runs in its pod. */
  private static Set<CertificateRole> admins(CertificateRole... others) {
    Set<CertificateRole> roles = EnumSet.of(ADMIN, MDS);
    roles.addAll(List.of(others));
    return roles;
  }

  public static String frame(FrameType type) {
    return FRAMES + "/" + type;
  }

  /**
   * @param operation the name of the request's field in the .proto file
   */
  public static String metaserverCall(String operation) {
    return METASERVER_CALLS + "/" + operation;
  }

  /** The names of all calls that have a row. */
  public static Set<String> calls() {
    return TABLE.keySet();
  }

  public static boolean allows(Peer peer, String call) {
    Row row = TABLE.get(call);
    return row != null
        && peer.certificate()
            .map(row.certified()::contains)
            .orElseGet(() -> row.plain().contains(peer.role()));
  }

  /** The answer to a call that {@link #allows} denies. */
  public static KurveException refusal(Peer peer, String call) {
    return peer.certificate()
        .map(role ->
            new KurveException(
                ErrorCode.REFUSED,
                "a certificate of the role %s (at %s) may not call %s"
                    .formatted(role.word(), peer.address(), call),
                "use the TLS folder of a role that may, such as %s".formatted(someRoleFor(call))))
        .orElseGet(() ->
            new KurveException(
                ErrorCode.REFUSED,
                "a %s (at %s) may not call %s".formatted(peer.role(), peer.address(), call),
                "correct the address in its configuration"));
  }

  private static String someRoleFor(String call) {
    Row row = TABLE.get(call);
    return (row == null ? ADMIN : row.certified().iterator().next()).word();
  }

  private static final class Table {
    private final Map<String, Row> rows = new HashMap<>();

    Service grpc(String service, Role... plain) {
      return service("kurve.v1." + service, plain);
    }

    /**
     * @param plain the claimed roles that may make the service's calls without TLS
     */
    Service service(String name, Role... plain) {
      return new Service(rows, name, Set.of(plain));
    }
  }

  private record Service(Map<String, Row> rows, String name, Set<Role> plain) {
    /**
     * @param methods separated by spaces
     */
    Service allow(String methods, Set<CertificateRole> certified) {
      for (String method : methods.split(" ", -1)) {
        if (rows.put(name + "/" + method, new Row(certified, plain)) != null) {
          throw new IllegalStateException(name + "/" + method + " has two rows");
        }
      }
      return this;
    }
  }
}
