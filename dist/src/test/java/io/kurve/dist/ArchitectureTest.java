package io.kurve.dist;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.kurve.mds.record.RecordKind;
import io.kurve.mds.record.StoredRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** The allowed dependencies between modules. Changing a rule needs an ADR. */
@AnalyzeClasses(packages = "io.kurve", importOptions = DoNotIncludeTests.class)
final class ArchitectureTest {
  /** What io.kurve.mds itself has of the process around the core. */
  private static final Set<String> SHELLS =
      Set.of("MdsArguments", "MdsMain", "MetadataFiles", "MetastoreOpening");

  private static JavaClass outermost(JavaClass type) {
    return type.getEnclosingClass().map(ArchitectureTest::outermost).orElse(type);
  }

  /**
   * The packages in build/cores, whose coverage build/report checks. Not a constant: Maven loads
   * this class to find its tests, in another working directory.
   */
  private static String[] cores() {
    try (Stream<String> lines = Files.lines(Path.of("../build/cores"))) {
      return lines.map(line -> line + "..").toArray(String[]::new);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @ArchTest
  static final ArchRule raftStaysInConsensus =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.kurve.consensus..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("com.alipay..")
          .because("raft is replaced or simulated behind the port in io.kurve.core.log");

  @ArchTest
  static final ArchRule noMajorityIsMadeByForce =
      noClasses()
          .should()
          .callMethodWhere(target(nameMatching("(force)?[rR]esetPeers?")))
          .because("a copyset without a majority stands still (SAFETY 15, ADR 034)");

  @ArchTest
  static final ArchRule ringsAreForRaftOnly =
      noClasses()
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("com.lmax..")
          .because("they have what jraft asks of the library of that name, and no more (ADR 017)");

  @ArchTest
  static final ArchRule nettyStaysInProtocol =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "io.kurve.protocol..", "io.kurve.csi.call..", "io.kurve.metastore.etcd..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.netty..")
          .because(
              "modules talk in the plain types of io.kurve.core; wire formats change in one place");

  @ArchTest
  static final ArchRule boringSslStaysInTheTlsPackage =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.kurve.protocol.tls..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.netty.internal.tcnative..")
          .because("everything else must work with the JDK's TLS too (ADR 176)");

  @ArchTest
  static final ArchRule oneClassUsesTheInternalApiOfGrpc =
      noClasses()
          .that()
          .haveNameNotMatching(".*\\.GrpcTransports(\\$.*)?")
          .should()
          .dependOnClassesThat()
          .haveNameMatching("io\\.grpc\\.netty\\.Internal.*")
          .because("any release of gRPC may change that API (ADR 176)");

  @ArchTest
  static final ArchRule etcdUsesNettyForTlsOnly =
      noClasses()
          .that()
          .resideInAPackage("io.kurve.metastore.etcd..")
          .should()
          .dependOnClassesThat(
              resideInAPackage("io.netty..").and(resideOutsideOfPackage("io.netty.handler.ssl..")))
          .because("jetcd takes its TLS settings as a Netty type, and owns the rest (ADR 025)");

  @ArchTest
  static final ArchRule grpcStaysInProtocolAndWithEtcd =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "io.kurve.protocol..", "io.kurve.metastore.etcd..", "io.kurve.csi..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.grpc..")
          .because(
              "our own wire formats change in one place; etcd's API and CSI are gRPC (ADRs 025,"
                  + " 051)");

  @ArchTest
  static final ArchRule etcdStaysBehindItsPort =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.kurve.metastore.etcd..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.etcd..", "io.vertx..", "dev.failsafe..")
          .because(
              "the embedded store takes etcd's place behind the port in io.kurve.core.metastore");

  @ArchTest
  static final ArchRule protobufStaysInEncodings =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "io.kurve.protocol..",
              "io.kurve.consensus.jraft..",
              "io.kurve.csi..",
              // ADR 090
              "io.kurve.fsprotocol..",
              "io.kurve.fsclient..",
              "io.kurve.metaserver..",
              "io.kurve.blockdev.fuse..")
          .and(
              describe(
                  "are no part of a stored record",
                  (JavaClass type) -> !outermost(type).isAssignableTo(StoredRecord.class)))
          .and()
          .doNotBelongToAnyOf(RecordKind.class)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("com.google.protobuf..", "io.kurve.protocol.v1..")
          .because(
              "protobuf encodes messages and stored records; the rest of the code uses plain"
                  + " types");

  @ArchTest
  static final ArchRule s3StaysInObjectstore =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.kurve.objectstore..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("software.amazon..")
          .because("buckets are used through the port in io.kurve.core.object");

  @ArchTest
  static final ArchRule correttoStaysInXts =
      noClasses()
          .that()
          .doNotHaveFullyQualifiedName("io.kurve.crypto.Xts")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("com.amazon.corretto..")
          .because("its native code is loaded only for encrypted volumes");

  @ArchTest
  static final ArchRule openTelemetryStaysBehindItsPort =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.kurve.telemetry.trace..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.opentelemetry..")
          .because("a server without traces loads none of its classes (ADR 125)");

  @ArchTest
  static final ArchRule onlyDistWiresTelemetry =
      noClasses()
          .that()
          .resideOutsideOfPackages("io.kurve.telemetry..", "io.kurve.dist..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.kurve.telemetry..")
          .because("servers use the ports in io.kurve.core.telemetry (ADR 144)");

  @ArchTest
  static final ArchRule theDriverNeedsNoS3Client =
      noClasses()
          .that()
          .resideInAnyPackage("io.kurve.csi..", "io.kurve.linux..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.kurve.blockdev..", "io.kurve.objectstore..")
          .because("these modules bring the AWS SDK with them (ADR 144)");

  @ArchTest
  static final ArchRule bouncyCastleStaysInPki =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.kurve.pki..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.bouncycastle..")
          .because("it only builds certificates; the JDK verifies them (ADR 178)");

  @ArchTest
  static final ArchRule serversIssueNoCertificates =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "io.kurve.pki..", "io.kurve.operator..", "io.kurve.cli..", "io.kurve.playground..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.kurve.pki..")
          .because("no server holds a CA's key (ADR 178)");

  @ArchTest
  static final ArchRule zstdStaysInBackup =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.kurve.backup..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("com.github.luben..")
          .because("zstd's native code is loaded only for backups (ADRs 101, 168)");

  @ArchTest
  static final ArchRule backupsUseOnlyPortsAndTheClient =
      noClasses()
          .that()
          .resideInAPackage("io.kurve.backup..")
          .should()
          .dependOnClassesThat(
              resideInAPackage("io.kurve..")
                  .and(
                      resideOutsideOfPackages(
                          "io.kurve.backup..", "io.kurve.core..", "io.kurve.client")))
          .because("a backup is a client of the cluster and of the bucket (ADR 101)");

  @ArchTest
  static final ArchRule commandLineLibrariesStayInCli =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "io.kurve.admin..",
              "io.kurve.cli..",
              "io.kurve.diagnosis..",
              "io.kurve.playground..",
              "io.kurve.operator..")
          // ADR 186
          .and()
          .doNotHaveFullyQualifiedName("io.kurve.mds.keystore.VaultJson")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("picocli..", "com.fasterxml..")
          .because("servers have no JSON, and picocli would slow the keeper's start (ADR 005)");

  @ArchTest
  static final ArchRule kubernetesStaysInTheOperator =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.kurve.operator..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.fabric8..", "io.javaoperatorsdk..")
          .because("no pod that touches a device has a client of the API server (ADR 051)");

  @ArchTest
  static final ArchRule operatorAndDriverSeeNoServer =
      noClasses()
          .that()
          .resideInAnyPackage("io.kurve.operator..", "io.kurve.csi..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "io.kurve.mds..",
              "io.kurve.metastore..",
              "io.kurve.chunkserver..",
              "io.kurve.diskagent..",
              "io.kurve.consensus..",
              "io.kurve.cli..",
              "io.kurve.admin..",
              "io.kurve.diagnosis..",
              "io.kurve.playground..")
          .because("they talk to servers over the protocol only");

  @ArchTest
  static final ArchRule theMdsSeesNoOtherServer =
      noClasses()
          .that()
          .resideInAPackage("io.kurve.mds..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "io.kurve.chunkserver..",
              "io.kurve.diskagent..",
              "io.kurve.client..",
              "io.kurve.blockdev..",
              "io.kurve.linux..",
              "io.kurve.consensus..",
              "io.kurve.cli..",
              "io.kurve.admin..",
              "io.kurve.diagnosis..",
              "io.kurve.playground..")
          .because("servers talk over the protocol only");

  @ArchTest
  static final ArchRule theChunkserverSeesNoOtherServer =
      noClasses()
          .that()
          .resideInAnyPackage("io.kurve.chunkserver..", "io.kurve.diskagent..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "io.kurve.mds..",
              "io.kurve.metastore..",
              "io.kurve.client..",
              "io.kurve.blockdev..",
              "io.kurve.linux.loop..",
              "io.kurve.cli..",
              "io.kurve.admin..",
              "io.kurve.diagnosis..",
              "io.kurve.playground..")
          .because("servers talk over the protocol only");

  @ArchTest
  static final ArchRule theClientSeesNoServer =
      noClasses()
          .that()
          .resideInAnyPackage("io.kurve.client..", "io.kurve.blockdev..", "io.kurve.linux..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "io.kurve.mds..",
              "io.kurve.metastore..",
              "io.kurve.chunkserver..",
              "io.kurve.diskagent..",
              "io.kurve.consensus..",
              "io.kurve.cli..",
              "io.kurve.admin..",
              "io.kurve.diagnosis..",
              "io.kurve.playground..")
          .because("what runs on a node talks to servers over the protocol only");

  @ArchTest
  static final ArchRule coreDependsOnNothing =
      noClasses()
          .that()
          .resideInAPackage("io.kurve.core..")
          .should()
          .dependOnClassesThat()
          .resideOutsideOfPackages(
              "io.kurve.core..", "java..", "com.sun.nio.file..", "org.jspecify..")
          .because("everything depends on core");

  @ArchTest
  static final ArchRule consensusAndMetastoreAreLeaves =
      noClasses()
          .that()
          .resideInAnyPackage("io.kurve.consensus..", "io.kurve.metastore..", "io.kurve.protocol..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "io.kurve.mds..",
              "io.kurve.chunkserver..",
              "io.kurve.diskagent..",
              "io.kurve.client..",
              "io.kurve.blockdev..",
              "io.kurve.linux..",
              "io.kurve.cli..",
              "io.kurve.admin..",
              "io.kurve.diagnosis..",
              "io.kurve.playground..")
          .because("ports and adapters don't know who uses them");

  @ArchTest
  static void coresUseNoClockRandomnessOrThreads(JavaClasses classes) {
    noClasses()
        .that()
        .resideInAnyPackage(cores())
        .or(
            describe(
                "the MDS around its cores",
                type ->
                    type.getPackageName().equals("io.kurve.mds")
                        && !SHELLS.contains(outermost(type).getSimpleName())))
        .should()
        .callMethod(System.class, "nanoTime")
        .orShould()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .callMethod(Instant.class, "now")
        .orShould()
        .callMethod(Thread.class, "sleep", long.class)
        .orShould()
        .callMethod(Thread.class, "start")
        .orShould()
        .callMethod(TimeUnit.class, "sleep", long.class)
        .orShould()
        .callMethod(UUID.class, "randomUUID")
        .orShould()
        .dependOnClassesThat()
        .belongToAnyOf(
            Clock.class,
            Random.class,
            Executors.class,
            Thread.Builder.class,
            LockSupport.class,
            Files.class,
            FileChannel.class,
            Socket.class)
        .because("the same core runs in the simulated world, where each seed has one trace")
        .check(classes);
  }

  @ArchTest
  static final ArchRule noMutableStatics =
      fields()
          .that()
          .areStatic()
          .and()
          .areDeclaredInClassesThat()
          .resideOutsideOfPackages("io.kurve.protocol.v1..", "io.kurve.csi.v1..")
          .should()
          .beFinal()
          .because("state belongs to an instance that somebody wired");

  @ArchTest
  static final ArchRule packagesFormNoCycles =
      slices()
          .matching("io.kurve.(*)..")
          .should()
          .beFreeOfCycles()
          .because("a module that needs its user is in the wrong place");

  @ArchTest
  static final ArchRule packagesOfTheFileSystemClientFormNoCycles =
      slices()
          .matching("io.kurve.fsclient.(*)..")
          .should()
          .beFreeOfCycles()
          .because("each layer of a mount uses only the layers below it (ADR 144)");

  @ArchTest
  static final ArchRule packagesOfTheOperatorFormNoCycles =
      slices()
          .matching("io.kurve.operator.(*)..")
          .should()
          .beFreeOfCycles()
          .because("each layer of the operator uses only the layers below it");

  @ArchTest
  static final ArchRule featuresOfTheMdsFormNoCycles =
      slices()
          .matching("io.kurve.mds.(*)..")
          .should()
          .beFreeOfCycles()
          .because("a feature reads the tables of the features below it only (ADR 006)");

  @ArchTest
  static final ArchRule theCodecAndTheImageKnowNoFeature =
      noClasses()
          .that()
          .resideInAnyPackage("io.kurve.mds.record..", "io.kurve.mds.state..")
          .should()
          .dependOnClassesThat()
          .resideOutsideOfPackages(
              "io.kurve.mds.record..",
              "io.kurve.mds.state..",
              "io.kurve.core..",
              "com.google.protobuf..",
              "java..",
              "org.jspecify..")
          .because("a new feature adds a package and changes no shared class (ADR 006)");

  @ArchTest
  static final ArchRule namesSayWhatThingsAre =
      classes()
          .should()
          .resideOutsideOfPackages(
              "..util..", "..utils..", "..impl..", "..helper..", "..helpers..", "..common..")
          .because("a package is named after one noun of the domain");
}
