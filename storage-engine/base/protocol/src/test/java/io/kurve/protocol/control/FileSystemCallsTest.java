package io.kurve.protocol.control;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import io.kurve.core.failure.BucketFault;
import io.kurve.core.failure.ErrorCode;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.ClusterInspection.Reason;
import io.kurve.core.metadata.FileSystemSnapshots.Adoption;
import io.kurve.core.metadata.FileSystemSnapshots.NewClone;
import io.kurve.core.metadata.FileSystemSnapshots.Source;
import io.kurve.core.metadata.FileSystems;
import io.kurve.core.metadata.FileSystems.NewFileSystem;
import io.kurve.core.metadata.HostAndPort;
import io.kurve.core.metadata.HostReport;
import io.kurve.core.metadata.HostReport.CacheOff;
import io.kurve.core.metadata.HostReport.LostWrites;
import io.kurve.core.metadata.HostReport.StoreWait;
import io.kurve.core.metadata.MetaserverRegistry;
import io.kurve.core.metadata.MetaserverRegistry.Assignment;
import io.kurve.core.metadata.MetaserverRegistry.AssignmentId;
import io.kurve.core.metadata.MetaserverRegistry.Heartbeat;
import io.kurve.core.metadata.SharedFileSystem;
import io.kurve.core.metadata.SharedFileSystem.BackingVolume;
import io.kurve.core.metadata.SharedFileSystem.CacheMode;
import io.kurve.core.metadata.SharedFileSystem.Metaserver;
import io.kurve.core.metadata.SharedFileSystem.Report;
import io.kurve.core.metadata.SharedFileSystem.Session;
import io.kurve.core.metadata.SharedFileSystem.State;
import io.kurve.core.metadata.VolumeAdmin.InBin;
import io.kurve.core.metastore.Bytes;
import io.kurve.core.object.Bucket;
import io.kurve.core.security.DataKey;
import io.kurve.core.security.MasterKeyName;
import io.kurve.core.security.WrappedKey;
import io.kurve.protocol.convert.FileSystemMessages;
import io.kurve.protocol.convert.FileSystemSnapshotMessages;
import io.kurve.protocol.convert.HostReportMessages;
import io.kurve.protocol.handshake.Role;
import io.kurve.testkit.golden.GoldenFile;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The calls about file systems arrive as they were made, and their encoding stays as it is. */
class FileSystemCallsTest extends ControlFixture {
  private static final Bucket BUCKET = Bucket.parse("https://s3.example:9000/b/p?region=r");
  private static final Metaserver SERVER = new Metaserver("m-1", new HostAndPort("m", 7600));
  private static final AssignmentId ASSIGNMENT = new AssignmentId(40, 3);
  private static final Optional<Duration> NO_RETENTION = Optional.of(Duration.ZERO);
  private static final NewFileSystem WANTED =
      new NewFileSystem("home", 1 << 30, Optional.of(BUCKET), CacheMode.BACK, NO_RETENTION);
  private static final NewFileSystem EARLY =
      new NewFileSystem(
          "home",
          1 << 30,
          Optional.of(BUCKET),
          CacheMode.BACK,
          NO_RETENTION,
          "default",
          Optional.empty(),
          true);
  private static final NewClone EARLY_CLONE =
      new NewClone(
          "copy",
          new Source.OfFileSystem(40),
          Optional.empty(),
          Optional.empty(),
          NO_RETENTION,
          true);
  private static final Report REPORT =
      new Report(
          true, 8192, 2, List.of(new Session(5, "h", Duration.ofSeconds(2))), Optional.of("slow"));
  private static final HostReport HOST_REPORT =
      new HostReport(
          "h",
          "/c",
          Optional.of(new CacheOff(1, 2, 3, true, List.of("home"))),
          Map.of(
              "home",
              new StoreWait(
                  Duration.ofSeconds(25),
                  Optional.of(
                      new HostReport.Failure(
                          Optional.of(BucketFault.UNAVAILABLE), "down", "start")))),
          Map.of("old", new LostWrites(4, 5)));
  private static final Heartbeat HEARTBEAT =
      new Heartbeat(SERVER, Map.of(ASSIGNMENT, REPORT), true);
  private static final Heartbeat WITH_NOTICE =
      new Heartbeat(
          SERVER,
          Map.of(
              ASSIGNMENT,
              REPORT.withNotices(
                  List.of(new Reason("BUCKET_VERSIONED", "b", "grows", "add a rule")))),
          true);
  private static final SharedFileSystem SERVED =
      new SharedFileSystem(
          40,
          new UUID(1, 2),
          "home",
          1 << 30,
          Optional.of(BUCKET),
          CacheMode.BACK,
          new BackingVolume(new VolumeId(41), "fs/40/metadata", 64 << 20),
          Optional.empty(),
          State.READY,
          Instant.ofEpochSecond(1000),
          Optional.empty(),
          Optional.of(SERVER),
          Optional.of(REPORT));
  private static final SharedFileSystem DELETED =
      new SharedFileSystem(
          50,
          new UUID(3, 4),
          "old",
          256 << 20,
          Optional.empty(),
          CacheMode.THROUGH,
          new BackingVolume(new VolumeId(51), "fs/50/metadata", 64 << 20),
          Optional.of(new BackingVolume(new VolumeId(52), "fs/50/data", 384 << 20)),
          State.DELETED,
          Instant.ofEpochSecond(1000),
          Optional.of(new InBin(Instant.ofEpochSecond(2000), Duration.ofHours(1))),
          Optional.empty(),
          Optional.empty());

  @Test
  void everyCallAndItsAnswerCrossTheWireUnchanged() throws Exception {
    MdsClient client = client(identity(Role.CLIENT), mds());
    FileSystems files = client.fileSystems();
    MetaserverRegistry registry = client.metaservers();

    assertAnswers(SERVED, () -> files.createFileSystem("r", WANTED));
    assertAnswers(SERVED, () -> files.fileSystemByName("home"));
    assertAnswers(DELETED, () -> files.fileSystemById(50));
    assertAnswers(List.of(SERVED, DELETED), files::listFileSystems);
    assertAnswers(SERVED, () -> files.resizeFileSystem(40, 7));
    assertAnswers(SERVED, () -> files.restoreFileSystem(40, "new"));
    assertAnswers(SERVED, () -> files.recoverFileSystem(SERVED, "new"));
    assertAnswers(SERVER.address(), () -> files.locate(40));
    assertAnswers(
        List.of(new Assignment(3, SERVED, List.of())),
        () -> registry.metaserverHeartbeat(HEARTBEAT));
    assertAnswers(9L, () -> registry.growMetadataVolume(ASSIGNMENT, 8));
    fake.fileSystems.answer = null;
    get(files.deleteFileSystem(40, NO_RETENTION, true));
    get(files.deleteFileSystem(40, Optional.empty(), false));
    get(files.purgeFileSystem(40, true));
    get(registry.creationSucceeded(ASSIGNMENT));
    get(registry.creationFailed(ASSIGNMENT, "403"));
    get(registry.prefixEmptied(ASSIGNMENT));

    assertThat(fake.fileSystems.calls)
        .containsExactly(
            List.of("createFileSystem", "r", WANTED),
            List.of("fileSystemByName", "home"),
            List.of("fileSystemById", 50L),
            List.of("listFileSystems"),
            List.of("resizeFileSystem", 40L, 7L),
            List.of("restoreFileSystem", 40L, "new"),
            List.of("recoverFileSystem", SERVED, "new"),
            List.of("locate", 40L),
            List.of("metaserverHeartbeat", HEARTBEAT),
            List.of("growMetadataVolume", ASSIGNMENT, 8L),
            List.of("deleteFileSystem", 40L, NO_RETENTION, true),
            List.of("deleteFileSystem", 40L, Optional.empty(), false),
            List.of("purgeFileSystem", 40L, true),
            List.of("creationSucceeded", ASSIGNMENT),
            List.of("creationFailed", ASSIGNMENT, "403"),
            List.of("prefixEmptied", ASSIGNMENT));
  }

  @Test
  void aHostsReportAndItsNoticesCrossTheWireUnchanged() throws Exception {
    FileSystems files = client(identity(Role.VOLUME_HOST), mds()).fileSystems();
    HostReport unanswered =
        new HostReport(
            "h",
            "/c",
            Optional.empty(),
            Map.of("home", new StoreWait(Duration.ofSeconds(20), Optional.empty())),
            Map.of());
    get(files.reportHost(HOST_REPORT));
    get(files.reportHost(unanswered));
    assertAnswers(
        List.of(new Reason("CACHE_OFF", "h", "off", "free")),
        () -> files.fileSystemNotices(Optional.of("home")));
    assertAnswers(List.of(), () -> files.fileSystemNotices(Optional.empty()));

    assertThat(fake.fileSystems.calls)
        .containsExactly(
            List.of("reportHost", HOST_REPORT),
            List.of("reportHost", unanswered),
            List.of("fileSystemNotices", Optional.of("home")),
            List.of("fileSystemNotices", Optional.empty()));
  }

  @Test
  void theFieldsOfEncryptionKeepTheirValues() {
    WrappedKey wrapped =
        new WrappedKey(
            new MasterKeyName("default"), 2, new UUID(1, 2), Bytes.copyOf(new byte[] {3}));
    NewFileSystem wanted =
        new NewFileSystem(
            "home",
            1 << 30,
            Optional.empty(),
            CacheMode.BACK,
            Optional.empty(),
            "default",
            Optional.of(wrapped.masterKey()));
    var record =
        FileSystemMessages.fileSystem(SERVED).toBuilder()
            .setWrappedKey(FileSystemMessages.unwrap(wrapped).getWrappedKey())
            .build();
    DataKey key = new DataKey(new byte[DataKey.BYTES]);

    assertThat(FileSystemMessages.create(FileSystemMessages.create("r", wanted))).isEqualTo(wanted);
    assertThat(FileSystemMessages.fileSystem(record).wrappedKey()).contains(wrapped);
    assertThat(FileSystemMessages.fileSystem(FileSystemMessages.fileSystem(record)))
        .isEqualTo(record);
    assertThat(FileSystemMessages.unwrapped(FileSystemMessages.unwrapped(key))).isEqualTo(key);
  }

  @Test
  void aFileSystemThatAnOlderMdsHasCreatedPlainIsAnError() throws Exception {
    FileSystems files = client(identity(Role.CLIENT), mds()).fileSystems();
    assertAnswers(SERVED, () -> files.createFileSystem("r", WANTED));
    NewFileSystem encrypted =
        new NewFileSystem(
            WANTED.name(),
            WANTED.quotaBytes(),
            WANTED.bucket(),
            WANTED.cacheMode(),
            WANTED.retention(),
            WANTED.pool(),
            Optional.of(new MasterKeyName("default")));

    assertThat(failure(files.createFileSystem("r", encrypted)).code())
        .isEqualTo(ErrorCode.UNSUPPORTED);
  }

  @Test
  void requestsKeepEarlyReplies() {
    assertThat(FileSystemMessages.create(FileSystemMessages.create("r", EARLY))).isEqualTo(EARLY);
    assertThat(
            FileSystemSnapshotMessages.newClone(
                FileSystemSnapshotMessages.newClone("r", EARLY_CLONE)))
        .isEqualTo(EARLY_CLONE);
  }

  @Test
  void earlyRepliesThatAnOlderMdsHasIgnoredAreAnError() throws Exception {
    FileSystems files = client(identity(Role.CLIENT), mds()).fileSystems();
    assertAnswers(SERVED, () -> files.createFileSystem("r", WANTED));
    Adoption adoption =
        new Adoption(
            EARLY, new UUID(1, 2), SERVED.metadataVolume().id(), Optional.empty(), List.of());

    assertThat(
            List.of(
                failure(files.createFileSystem("r", EARLY)),
                failure(files.cloneFileSystem("r", EARLY_CLONE)),
                failure(files.adoptFileSystem("r", adoption))))
        .allMatch(one -> one.text().contains("without early replies"));
  }

  @Test
  void aHeartbeatSaysThatACloneIsUnchanged() {
    Heartbeat sent =
        new Heartbeat(SERVER, Map.of(ASSIGNMENT, REPORT.withMountCheck(7, true)), true);
    assertThat(FileSystemMessages.heartbeat(FileSystemMessages.heartbeat(sent))).isEqualTo(sent);
  }

  @Test
  void aHeartbeatKeepsItsNotices() {
    assertThat(FileSystemMessages.heartbeat(FileSystemMessages.heartbeat(WITH_NOTICE)))
        .isEqualTo(WITH_NOTICE);
  }

  @TestFactory
  List<DynamicTest> messagesAreAsInVersion1() {
    return List.of(
        golden("create-file-system", FileSystemMessages.create("r", WANTED)),
        golden("create-file-system-early-replies", FileSystemMessages.create("r", EARLY)),
        golden("delete-file-system", FileSystemMessages.delete(40, NO_RETENTION, true)),
        golden("file-system-list", FileSystemMessages.fileSystems(List.of(SERVED, DELETED))),
        golden("host-report", HostReportMessages.report(HOST_REPORT)),
        golden("metaserver-heartbeat", FileSystemMessages.heartbeat(HEARTBEAT)),
        golden("bucket-notices", FileSystemMessages.heartbeat(WITH_NOTICE)),
        golden(
            "assignments",
            FileSystemMessages.assignments(List.of(new Assignment(3, SERVED, List.of())))));
  }

  private <T> void assertAnswers(T answer, Supplier<CompletionStage<T>> call) throws Exception {
    fake.fileSystems.answer = answer;
    assertThat(get(call.get())).isEqualTo(answer);
  }

  private static DynamicTest golden(String name, MessageLite message) {
    GoldenFile golden = new GoldenFile(FileSystemCallsTest.class, "control-" + name + "-v1.hex");
    return DynamicTest.dynamicTest(name, () -> golden.assertWrites(message.toByteArray()));
  }

  @ParameterizedTest
  @EnumSource(BucketFault.class)
  void aBucketFaultTravelsAsACode(BucketFault fault) {
    Report report = REPORT.withProblem(new SharedFileSystem.Problem("any", Optional.of(fault)));
    Heartbeat heartbeat = new Heartbeat(SERVER, Map.of(ASSIGNMENT, report), false);
    StoreWait wait =
        new StoreWait(
            Duration.ZERO, Optional.of(new HostReport.Failure(Optional.of(fault), "any", "")));
    HostReport host = new HostReport("h", "/c", Optional.empty(), Map.of("home", wait), Map.of());

    assertThat(FileSystemMessages.heartbeat(FileSystemMessages.heartbeat(heartbeat)))
        .isEqualTo(heartbeat);
    assertThat(HostReportMessages.report(HostReportMessages.report(host))).isEqualTo(host);
  }
}
