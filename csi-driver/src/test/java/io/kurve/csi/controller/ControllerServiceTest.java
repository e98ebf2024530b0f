package io.kurve.csi.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.id.ClusterId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.Pools;
import io.kurve.core.metadata.Provisioning;
import io.kurve.core.metadata.Provisioning.Provisioned;
import io.kurve.core.metadata.RateLimits;
import io.kurve.core.metadata.Snapshots;
import io.kurve.core.metadata.Volume;
import io.kurve.core.metadata.VolumeAdmin;
import io.kurve.core.metadata.VolumeAdmin.NewVolume;
import io.kurve.core.metadata.VolumeAdmin.VolumeUse;
import io.kurve.core.metadata.VolumeHostService;
import io.kurve.csi.call.Answer;
import io.kurve.csi.call.Cluster;
import io.kurve.csi.call.Driver;
import io.kurve.csi.call.FakeFileSystems;
import io.kurve.csi.v1.ControllerExpandVolumeRequest;
import io.kurve.csi.v1.ControllerExpandVolumeResponse;
import io.kurve.csi.v1.ControllerModifyVolumeRequest;
import io.kurve.csi.v1.ControllerUnpublishVolumeRequest;
import io.kurve.csi.v1.ControllerUnpublishVolumeResponse;
import io.kurve.csi.v1.CreateVolumeRequest;
import io.kurve.csi.v1.CreateVolumeResponse;
import io.kurve.csi.v1.DeleteVolumeRequest;
import io.kurve.csi.v1.DeleteVolumeResponse;
import io.kurve.csi.v1.GetCapacityRequest;
import io.kurve.csi.v1.VolumeCapability;
import io.kurve.csi.v1.VolumeCapability.AccessMode.Mode;
import io.kurve.testkit.volume.VolumeFixture;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * What csi-sanity does not try: retries after a death, calls at once, and the words of refusals.
 */
class ControllerServiceTest {

  private static final ClusterId CLUSTER = new ClusterId(new UUID(1, 1));

  /** By request id, as the MDS has them. */
  private final Map<String, Volume> volumes = new LinkedHashMap<>();

  private final Map<String, Runnable> before = new HashMap<>();
  private final List<NewVolume> asked = new ArrayList<>();
  private boolean loseAnswer;
  private RateLimits limits = RateLimits.NONE;
  private final List<Cluster> clusters =
      new ArrayList<>(
          List.of(
              new Cluster(
                  "kurve",
                  CLUSTER,
                  port(Provisioning.class),
                  port(VolumeAdmin.class),
                  port(Snapshots.class),
                  port(Pools.class),
                  () -> port(VolumeHostService.class),
                  new FakeFileSystems().shared())));
  private final ControllerDispatch controller = new ControllerDispatch(() -> clusters, 10);

  private <T> T port(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) ->
                CompletableFuture.supplyAsync(
                    () -> mds(method.getName(), arguments), Runnable::run)));
  }

  private Object mds(String call, Object[] arguments) {
    Optional.ofNullable(before.remove(call)).ifPresent(Runnable::run);
    return switch (call) {
      case "info" -> use(volume -> volume.name().equals(arguments[0]));
      case "provisioned" ->
          new Provisioned(
              use(volume -> volume.id().equals(arguments[0])),
              Optional.empty(),
              false,
              0,
              List.of());
      case "originOf" -> Optional.empty();
      case "listPools" -> FakeFileSystems.POOLS;
      case "limit" -> {
        limits = ((RateLimits.Update) arguments[1]).applyTo(limits);
        yield use(volume -> volume.id().equals(arguments[0])).volume();
      }
      case "room" -> 3L << 30;
      case "provision" -> {
        NewVolume wanted = (NewVolume) arguments[1];
        asked.add(wanted);
        Volume made =
            volumes.computeIfAbsent(
                (String) arguments[0],
                _ ->
                    VolumeFixture.from(
                            volume(
                                volumes.size() + 1,
                                wanted.name(),
                                wanted.sizeBytes(),
                                Volume.State.ACTIVE))
                        .pool(wanted.pool())
                        .build());
        if (loseAnswer) {
          throw new KurveException(ErrorCode.UNKNOWN_OUTCOME, "the connection broke", "");
        }
        yield made;
      }
      default -> throw new AssertionError(call + " is not expected");
    };
  }

  private static Volume volume(long id, String name, long sizeBytes, Volume.State state) {
    return VolumeFixture.builder()
        .id(new VolumeId(id))
        .name(name)
        .sizeBytes(sizeBytes)
        .state(state)
        .build();
  }

  private VolumeUse use(Predicate<Volume> which) {
    return volumes.values().stream()
        .filter(volume -> volume.state() == Volume.State.ACTIVE && which.test(volume))
        .map(volume -> new VolumeUse(volume, List.of(), Optional.empty(), Optional.empty()))
        .findFirst()
        .orElseThrow(() -> new KurveException(ErrorCode.NOT_FOUND, "no such volume", ""));
  }

  private void refuse(String call, ErrorCode code) {
    before.put(
        call,
        () -> {
          throw new KurveException(code, "copyset-4 holds it up", "wait");
        });
  }

  /** The answer, or the code and text of the refusal. */
  private static <T> String said(Consumer<StreamObserver<T>> call) {
    StringBuilder said = new StringBuilder();
    call.accept(
        new StreamObserver<>() {
          @Override
          public void onNext(T value) {
            said.append("OK ").append(value);
          }

          @Override
          public void onError(Throwable failure) {
            said.append(failure.getMessage());
          }

          @Override
          public void onCompleted() {}
        });
    return said.toString();
  }

  private String create(Consumer<CreateVolumeRequest.Builder> change) {
    CreateVolumeRequest.Builder request = CreateVolumeRequest.newBuilder().setName("pvc-1");
    VolumeCapability.Builder capability = request.addCapabilitiesBuilder();
    capability.getFileSystemBuilder().setType("xfs");
    capability.getSharingBuilder().setMode(Mode.SINGLE_NODE_WRITER);
    change.accept(request);
    return ControllerServiceTest.<CreateVolumeResponse>said(
        out -> controller.createVolume(request.build(), out));
  }

  private String create() {
    return create(_ -> {});
  }

  @Test
  void aVolumeGoesOnlyIntoAPoolThatExistsAndHasDisks() {
    assertThat(inPool("ssd"))
        .startsWith("FAILED_PRECONDITION")
        .contains("no pool ssd; it has default, hdd, new");
    assertThat(inPool("new")).startsWith("FAILED_PRECONDITION").contains("too few disks");
    assertThat(inPool("S S D")).startsWith("INVALID_ARGUMENT").contains("not a valid pool name");
    refuse("listPools", ErrorCode.UNSUPPORTED);
    assertThat(inPool("hdd"))
        .startsWith("FAILED_PRECONDITION")
        .contains("no pool hdd; it has default");
    refuse("provision", ErrorCode.NO_SPACE);
    assertThat(inPool("hdd")).startsWith("RESOURCE_EXHAUSTED").contains("5 GiB free in pool hdd");

    assertThat(inPool("hdd")).startsWith("OK");
    assertThat(inPool("")).startsWith("ALREADY_EXISTS").contains("other parameters");
    assertThat(asked).map(NewVolume::pool).containsExactly("hdd");
    GetCapacityRequest room = GetCapacityRequest.newBuilder().putParameters("pool", "hdd").build();
    assertThat(Answer.of(controller::getCapacity, room).ok().getFreeBytes()).isEqualTo(5L << 30);
  }

  @Test
  void attributesWinOverTheStorageClassAndCanBeChanged() {
    Consumer<CreateVolumeRequest.Builder> limited =
        request ->
            request
                .putParameters("iops", "100")
                .putParameters("bandwidth", "1Mi")
                .putModifiable("iops", "200");
    refuse("limit", ErrorCode.UNSUPPORTED);
    assertThat(create(limited)).startsWith("UNAVAILABLE");
    assertThat(create(limited)).startsWith("OK");
    assertThat(limits).isEqualTo(new RateLimits(200, 1 << 20));

    ControllerModifyVolumeRequest change =
        ControllerModifyVolumeRequest.newBuilder()
            .setHandle(CLUSTER + ":1")
            .putModifiable("iops", "0")
            .build();
    var _ = Answer.of(controller::controllerModifyVolume, change).ok();

    assertThat(limits).isEqualTo(new RateLimits(0, 1 << 20));
    assertThat(volumes).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"iops, -1", "iops, 1.5", "iops, ''", "bandwidth, fast", "bandwidth, 100"})
  void anUnusableLimitCreatesNothing(String name, String value) {
    assertThat(create(request -> request.putParameters(name, value)))
        .startsWith("INVALID_ARGUMENT");
    assertThat(volumes).isEmpty();
  }

  private String inPool(String pool) {
    return create(request -> request.putParameters("pool", pool));
  }

  @Test
  void aRetryAfterALostAnswerGetsTheSameVolume() {
    loseAnswer = true;
    assertThat(create()).startsWith("UNAVAILABLE");
    loseAnswer = false;
    assertThat(create()).contains(CLUSTER + ":1");
    assertThat(volumes).hasSize(1);
  }

  @Test
  void aRetryNeedsNoMdsThatKnowsClones() {
    create();
    refuse("originOf", ErrorCode.UNSUPPORTED);
    assertThat(create()).contains(CLUSTER + ":1");
  }

  @Test
  void aNameThatLiesInTheRecycleBinGetsANewVolume() {
    create();
    volumes.replaceAll(
        (_, old) -> volume(old.id().value(), old.name(), old.sizeBytes(), Volume.State.DELETED));
    assertThat(create()).contains(CLUSTER + ":2");
    assertThat(create()).contains(CLUSTER + ":2");
  }

  @Test
  void aSecondCallInFlightIsAborted() {
    List<String> second = new ArrayList<>();
    before.put("provision", () -> second.add(create()));
    assertThat(create()).startsWith("OK");
    assertThat(second.getFirst()).startsWith("ABORTED");
  }

  @Test
  void rule34AnUnpublishThatIsNotCommittedEverywhereIsAbortedAndNamesTheCopyset() {
    create();
    refuse("unpublish", ErrorCode.UNAVAILABLE);
    ControllerUnpublishVolumeRequest request =
        ControllerUnpublishVolumeRequest.newBuilder()
            .setHandle(CLUSTER + ":1")
            .setNode(Driver.nodeId("a"))
            .build();
    assertThat(
            ControllerServiceTest.<ControllerUnpublishVolumeResponse>said(
                out -> controller.controllerUnpublishVolume(request, out)))
        .startsWith("ABORTED")
        .contains("copyset-4");
  }

  @Test
  void aVolumeOfAClusterThatIsNotKnownIsNotSaidToBeGone() {
    clusters.clear();
    DeleteVolumeRequest request =
        DeleteVolumeRequest.newBuilder().setHandle(CLUSTER + ":1").build();
    assertThat(
            ControllerServiceTest.<DeleteVolumeResponse>said(
                out -> controller.deleteVolume(request, out)))
        .startsWith("UNAVAILABLE");
  }

  @Test
  void aGrowthWithoutSpaceGetsACodeThatTheResizerTakesForFinal() {
    create();
    refuse("resize", ErrorCode.NO_SPACE);
    ControllerExpandVolumeRequest.Builder request =
        ControllerExpandVolumeRequest.newBuilder().setHandle(CLUSTER + ":1");
    request.getSizeBuilder().setLeastBytes(2L << 40);
    assertThat(
            ControllerServiceTest.<ControllerExpandVolumeResponse>said(
                out -> controller.controllerExpandVolume(request.build(), out)))
        .startsWith("OUT_OF_RANGE")
        .contains("GiB free");
  }

  @Test
  void onlyAClaimForSeveralNodesGetsASharedVolume() {
    assertThat(create(request -> request.putParameters("allowSharedBlock", "true")))
        .startsWith("OK");
    create(request -> {
      request.setName("pvc-2").putParameters("allowSharedBlock", "true");
      request.getCapabilitiesBuilder(0).setBlock(VolumeCapability.BlockVolume.getDefaultInstance());
      also(request, Mode.MULTI_NODE_READER_ONLY);
      also(request, Mode.MULTI_NODE_MULTI_WRITER);
    });
    assertThat(asked)
        .map(one -> one.shared() + " " + one.logicalBlockBytes())
        .containsExactly("false 512", "true 4096");
  }

  @Test
  void aClassForVirtualMachinesKeepsSmallSectors() {
    assertThat(create(request -> request.putParameters("migratable", "true"))).startsWith("OK");
    create(request -> {
      request.setName("pvc-2").putParameters("migratable", "true");
      request.getCapabilitiesBuilder(0).setBlock(VolumeCapability.BlockVolume.getDefaultInstance());
      also(request, Mode.MULTI_NODE_MULTI_WRITER);
    });
    assertThat(asked)
        .map(one -> one.shared() + " " + one.logicalBlockBytes())
        .containsExactly("false 512", "true 512");
  }

  private static void also(CreateVolumeRequest.Builder request, Mode mode) {
    request
        .addCapabilitiesBuilder()
        .mergeFrom(request.getCapabilities(0))
        .getSharingBuilder()
        .setMode(mode);
  }

  @Test
  void whatCouldNeverBeMountedIsNotCreated() {
    assertThat(create(request -> also(request, Mode.MULTI_NODE_READER_ONLY)))
        .startsWith("INVALID_ARGUMENT")
        .contains("ReadWriteOnce and ReadOnlyMany");
    assertThat(create(request -> request.putParameters("mkfsOptions", "-i 4096")))
        .startsWith("INVALID_ARGUMENT")
        .contains("unknown option -i 4096");
    assertThat(create(request -> request.putParameters("mkfsOptions", "-N")))
        .contains("writes nothing");
    assertThat(
            create(request ->
                request
                    .getCapabilitiesBuilder(0)
                    .getFileSystemBuilder()
                    .addMountOptions("noatime,data=ordered")))
        .startsWith("INVALID_ARGUMENT")
        .contains("'data=ordered' is not a valid mount option of xfs");
    assertThat(
            create(request ->
                request
                    .putParameters("fstype", "btrfs")
                    .getCapabilitiesBuilder(0)
                    .getFileSystemBuilder()
                    .clearType()))
        .contains("use ext4 or xfs");
    assertThat(volumes).isEmpty();
  }

  @Test
  void usualSpellingsAndOptionsAreTaken() {
    assertThat(
            create(request -> {
              request
                  .putParameters("fsType", "XFS")
                  .putParameters("mkfsOptions", "-s size=512 -i size=1024");
              request
                  .getCapabilitiesBuilder(0)
                  .getFileSystemBuilder()
                  .setType("XFS")
                  .addMountOptions(
                      "context=\"system_u:object_r:container_file_t:s0:c1,c2\",noatime")
                  .addMountOptions("logbsize=256k,pquota,discard,_netdev");
            }))
        .startsWith("OK");
    assertThat(
            create(request -> {
              request.setName("pvc-2").putParameters("mkfsOptions", "-i 4096 -E stride=4");
              request
                  .getCapabilitiesBuilder(0)
                  .getFileSystemBuilder()
                  .clearType()
                  .addMountOptions("errors=remount-ro,commit=30,nobarrier");
            }))
        .startsWith("OK");
  }

  @Test
  void refusalsSayWhatWouldBeRight() {
    assertThat(create(request -> request.putParameters("retension", "0")))
        .startsWith("INVALID_ARGUMENT")
        .contains("retention");
    assertThat(create(request -> request.putParameters("retention", "soon")))
        .startsWith("INVALID_ARGUMENT")
        .contains("24h");
    assertThat(create(request -> request.putParameters("cluster", "other")))
        .startsWith("FAILED_PRECONDITION")
        .contains("no KurveCluster other");
    assertThat(create(request -> request.getSizeBuilder().setMostBytes(100 << 20)))
        .startsWith("OUT_OF_RANGE")
        .contains("304Mi");
    assertThat(create(request -> request.getSizeBuilder().setLeastBytes(Long.MAX_VALUE)))
        .startsWith("OUT_OF_RANGE");
    assertThat(create(request -> request.putModifiable("iosp", "100")))
        .contains("no parameter iosp");
    refuse("provision", ErrorCode.NO_SPACE);
    assertThat(create()).startsWith("RESOURCE_EXHAUSTED").containsPattern("has 3(.0)? ?GiB free");
    assertThat(volumes).isEmpty();
  }
}
