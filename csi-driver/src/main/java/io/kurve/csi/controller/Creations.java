package io.kurve.csi.controller;

import io.grpc.Status;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.failure.Stages;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.RateLimits;
import io.kurve.core.metadata.Snapshots.NewClone;
import io.kurve.core.metadata.Snapshots.Source;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.metadata.VolumeHandle;
import io.kurve.core.unit.ByteSize;
import io.kurve.csi.call.Calls;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.Clusters;
import io.kurve.csi.call.CsiException;
import io.kurve.csi.call.Driver;
import io.kurve.csi.call.Lookups;
import io.kurve.csi.call.Parameters;
import io.kurve.csi.call.Use;
import io.kurve.csi.tool.Mkfs;
import io.kurve.csi.tool.MountOptions;
import io.kurve.csi.tool.Programs;
import io.kurve.csi.v1.CreateVolumeRequest;
import io.kurve.csi.v1.Topology;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Makes a volume once, however often it is asked for and wherever the asker dies. The MDS is the
 * journal: a name has one volume that is not deleted, and a request id makes one volume.
 */
final class Creations {

  static final int SHARED_BLOCK_BYTES = 4096;

  private static final Pattern PLAIN = Pattern.compile("[a-z0-9]([-a-z0-9.]{0,61}[a-z0-9])?");
  private static final int LONGEST_NAME = 128;

  /** Volumes of one name in the recycle bin; Kubernetes never uses a name twice. */
  private static final int MOST_PREDECESSORS = 100;

  private final Cluster cluster;
  private final CreateVolumeRequest request;
  private final Parameters parameters;
  private final List<Use> uses;
  private final String name;
  private final boolean shared;
  private final boolean migratable;

  private Creations(
      Cluster cluster, CreateVolumeRequest request, Parameters parameters, List<Use> uses) {
    this.cluster = cluster;
    this.request = request;
    this.parameters = parameters;
    this.uses = uses;
    this.name = storedName(request.getName());
    this.shared = uses.stream().anyMatch(Use::manyNodes);
    this.migratable = shared && parameters.migratable();
  }

  static io.kurve.csi.v1.Volume create(Clusters clusters, CreateVolumeRequest request)
      throws IOException, InterruptedException {
    Parameters parameters = Parameters.of(request.getParametersMap());
    List<Use> uses =
        request.getCapabilitiesList().stream().map(Use::of).map(parameters::complete).toList();
    CsiException.require(!uses.isEmpty(), "volume capability");
    uses.forEach(parameters::allow);
    refuseMixedModes(uses);
    refuseWhatIsNotServed(request);
    RateLimits.Update limits =
        LimitParameters.of(request.getParametersMap(), request.getModifiableMap());
    Cluster cluster = clusters.named(parameters.cluster());
    cluster.requireUsable(parameters.pool());
    ReservedClaims.refuseHeld(clusters.holds(), cluster.name(), request);
    ReservedClaims.refuse(cluster.provisioning(), request.getParametersMap());
    Creations creation = new Creations(cluster, request, parameters, uses);
    Optional<Volume> existing =
        Lookups.find(cluster.volumes().info(creation.name)).map(VolumeUse::volume);
    Volume volume = request.hasSource() ? creation.cloned(existing) : creation.blank(existing);
    Provisioned made = Stages.await(cluster.provisioning().provisioned(volume.id()));
    creation.requireAsRequested(made);
    creation.limit(volume, limits);
    io.kurve.csi.v1.Volume.Builder facts =
        facts(cluster, made).toBuilder().putAllContext(parameters.volumeContext());
    if (request.hasSource()) {
      facts.setSource(request.getSource());
    }
    return facts.build();
  }

  private void limit(Volume volume, RateLimits.Update limits) {
    if (limits.applyTo(volume.limits()).equals(volume.limits())) {
      return;
    }
    Calls.requireAwaited(name);
    try {
      Volume _ = Stages.await(cluster.volumes().limit(volume.id(), limits));
    } catch (KurveException e) {
      // After a final error, the provisioner would assume that there is no volume to delete.
      throw new CsiException(Status.Code.UNAVAILABLE, e);
    }
  }

  private Volume blank(Optional<Volume> existing) throws IOException, InterruptedException {
    long sizeBytes = Sizes.within(request.getName(), request.getSize(), uses);
    if (existing.isPresent()) {
      if (isClone(existing.get())) {
        throw alreadyExists(existing.get());
      }
      return existing.get();
    }
    refuseBadMountOptions(uses);
    refuseBadMkfsOptions(sizeBytes);
    int blockBytes = shared && !migratable ? SHARED_BLOCK_BYTES : Volume.SECTOR_BYTES;
    NewVolume wanted =
        new NewVolume(name, sizeBytes, blockBytes, shared, parameters.pool())
            .withMasterKey(parameters.masterKey());
    return make(
        sizeBytes + "/" + shared,
        requestId -> cluster.provisioning().provision(requestId, wanted, parameters.retention()));
  }

  private boolean isClone(Volume volume) {
    try {
      return Stages.await(cluster.snapshots().originOf(volume.id())).isPresent();
    } catch (KurveException e) {
      // During an upgrade, the MDS may be of a release without clones.
      if (e.code() == ErrorCode.UNSUPPORTED) {
        return false;
      }
      throw e;
    }
  }

  /**
   * An existing volume is requested again, because only its request id tells which source it had.
   */
  private Volume cloned(Optional<Volume> existing) throws IOException, InterruptedException {
    Source source = CloneSource.named(cluster, request.getSource());
    long sizeBytes =
        existing.isPresent()
            ? existing.get().sizeBytes()
            : checkedSize(CloneSource.read(cluster, source));
    NewClone wanted =
        new NewClone(
            name,
            source,
            Optional.of(sizeBytes),
            Optional.of(shared),
            Optional.of(new NewClone.Provisioned(parameters.retention())),
            Optional.of(parameters.pool()),
            migratable);
    String origin =
        switch (source) {
          case Source.OfSnapshot(var id) -> "snapshot-" + id.value();
          case Source.OfVolume(var id) -> "volume-" + id.value();
        };
    if (existing.isEmpty() && source instanceof Source.OfVolume(var volume)) {
      SnapshotCalls.sync(cluster, name, UUID.randomUUID().toString(), List.of(volume));
    }
    return make(origin, requestId -> cluster.snapshots().cloneVolume(requestId, wanted));
  }

  /** The size of a new clone, unless the clone could never be used as requested. */
  private long checkedSize(CloneSource source) throws IOException, InterruptedException {
    Encryption.requireSame(source.description(), source.masterKey(), parameters.masterKey());
    List<Use> complete = uses.stream().map(use -> source.complete(use, parameters)).toList();
    long sizeBytes = Sizes.holding(source, request.getName(), request.getSize(), complete);
    refuseBadMountOptions(complete);
    if (source.fileSystem().isEmpty()) {
      refuseBadMkfsOptions(sizeBytes);
    }
    return sizeBytes;
  }

  private void requireAsRequested(Provisioned made) {
    Volume volume = made.volume();
    // An earlier release made all volumes of a class with allowSharedBlock shared.
    boolean sharingFits = volume.shared() ? shared || parameters.allowSharedBlock() : !shared;
    if (!Sizes.fits(volume.sizeBytes(), request.getSize())
        || !sharingFits
        || volume.isMigratable() != migratable
        || !volume.pool().equals(parameters.pool())
        || !volume.masterKey().equals(parameters.masterKey())
        || !made.retention().equals(parameters.retention())) {
      throw alreadyExists(volume);
    }
  }

  private static CsiException alreadyExists(Volume volume) {
    return new CsiException(
        Status.Code.ALREADY_EXISTS,
        "volume %s already exists (%s) with other parameters, another source or another size"
            .formatted(volume.name(), new ByteSize(volume.sizeBytes())),
        "use another name");
  }

  static io.kurve.csi.v1.Volume facts(Cluster cluster, Provisioned volume) {
    return io.kurve.csi.v1.Volume.newBuilder()
        .setHandle(new VolumeHandle(cluster.id(), volume.firstId()).toString())
        .setSizeBytes(volume.volume().sizeBytes())
        .addReachableFrom(Driver.REACH)
        .build();
  }

  /** The attacher passes on one access mode for all of a volume's, and has none for this pair. */
  static void refuseMixedModes(List<Use> uses) {
    if (uses.stream().anyMatch(Use::manyNodes)
        && uses.stream().anyMatch(use -> !use.readsOnly())
        && uses.stream().noneMatch(Use::manyWriters)) {
      throw new CsiException(
          Status.Code.INVALID_ARGUMENT,
          "Kubernetes can't attach a volume that is both ReadWriteOnce and ReadOnlyMany",
          "give the claim one of these access modes");
    }
  }

  /**
   * Now, while a corrected StorageClass still helps: a volume keeps the options it was made with.
   */
  private static void refuseBadMountOptions(List<Use> uses) {
    for (Use use : uses) {
      if (!use.block()) {
        String type = use.newFileSystem();
        MountOptions.of(type, use.mountOptions(), false).requireKnown(type);
      }
    }
  }

  private void refuseBadMkfsOptions(long sizeBytes) throws IOException, InterruptedException {
    for (Use use : uses) {
      if (!use.block()) {
        new Mkfs(use.newFileSystem(), parameters.mkfsOptions())
            .dryRun(Programs::onThisMachine, sizeBytes);
      }
    }
  }

  static void refuseWhatIsNotServed(CreateVolumeRequest request) {
    String name = request.getName();
    List<Topology> required = request.getPlacement().getRequiredList();
    if (!required.isEmpty() && required.stream().noneMatch(Driver::reaches)) {
      throw new CsiException(
          Status.Code.RESOURCE_EXHAUSTED,
          "volume " + name + " is requested on nodes that have no Kurve node plug-in",
          "remove allowedTopologies from the StorageClass");
    }
  }

  /**
   * The request's id says all that is asked, and after which deleted volume of this name: two that
   * race get one volume, and a message that comes after its volume's deletion finds that.
   */
  private Volume make(String asked, Function<String, CompletionStage<Volume>> call) {
    long after = 0;
    for (int i = 0; i < MOST_PREDECESSORS; i++) {
      Calls.requireAwaited(name);
      Volume volume =
          Sizes.awaitSpace(
              cluster, parameters::pool, call.apply("csi/%s/%s/%d".formatted(name, asked, after)));
      if (volume.state() == Volume.State.ACTIVE) {
        return volume;
      }
      after = volume.id().value();
    }
    throw new CsiException(
        Status.Code.RESOURCE_EXHAUSTED,
        MOST_PREDECESSORS + " deleted volumes are named " + name,
        "purge them, or use another name");
  }

  /** Kubernetes' own names stay; of any other a digest, with a mark that those can't have. */
  static String storedName(String asked) {
    if (asked.getBytes(StandardCharsets.UTF_8).length > LONGEST_NAME) {
      throw new CsiException(
          Status.Code.INVALID_ARGUMENT,
          "the name has more than " + LONGEST_NAME + " bytes",
          "use a shorter name");
    }
    if (PLAIN.matcher(asked).matches()) {
      return asked;
    }
    try {
      byte[] digest =
          MessageDigest.getInstance("SHA-256").digest(asked.getBytes(StandardCharsets.UTF_8));
      return "csi_" + HexFormat.of().formatHex(digest, 0, 20);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }
}
