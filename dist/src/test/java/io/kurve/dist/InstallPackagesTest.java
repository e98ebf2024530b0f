package io.kurve.dist;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * build/packages.sh without a JDK and Maven. Scripts stand in for the package managers and curl.
 */
final class InstallPackagesTest {
  private static final String INSTALL =
      ". ./packages.sh; need_packages \"$jdk_package\" mvn:maven; find_jdk; command -v mvn";

  @TempDir Path home = Path.of("");

  private record Result(int exit, List<String> out, String err) {}

  /** As on Debian 12, apt has curl but no JDK 25. */
  @BeforeEach
  void freshMachine() throws Exception {
    Path bin = Files.createDirectory(home.resolve("bin"));
    for (String name :
        "sed head dirname readlink mkdir rm ln mv flock sort tar sha512sum".split(" ", -1)) {
      program(name, "PATH=/usr/bin:/bin; exec " + name + " \"$@\"");
    }
    program("installed", "echo 'openjdk version \"25.0.2\"'");
    program("id", "echo 1000");
    program(
        "apt-get",
        """
        case "$*" in
          *openjdk*) exit 100 ;;
          *--no-remove*containerd) exit 100 ;;
          *containerd) : >'%1$s/docker-removed' ;;
          "install -y "*curl*) ln '%1$s/download' '%1$s/curl' ;;
        esac
        """
            .formatted(bin));
    program(
        "download",
        """
        PATH=/usr/bin:/bin
        for word; do [ "$last" != -o ] || exec >"$word"; last=$word; done
        cat "$HOME/maven.tar.gz"
        """);
    String checksum = packMaven();
    for (String script : List.of("packages.sh", "find-jdk.sh", "install-maven.sh")) {
      String text =
          Files.readString(Path.of("../build", script))
              .replace("/usr/lib/jvm/*", "")
              .replaceAll("(?m)^maven_version=.*", "maven_version=3.10.3")
              .replaceAll("(?m)^maven_sha512=.*", "maven_sha512=" + checksum);
      Files.writeString(home.resolve(script), text);
    }
  }

  @Test
  void rootGetsWhatAptHasFromAptAndTheRestFromElsewhere() throws Exception {
    program("id", "echo 0");
    micromamba();

    assertThat(bash(INSTALL + "; command -v curl").out())
        .containsExactly(jdk(), maven(), home + "/bin/curl");
  }

  @Test
  void anotherUserGetsBothOnce() throws Exception {
    micromamba();
    curl();
    List<String> installed = List.of(jdk(), maven());

    assertThat(bash(INSTALL).out()).isEqualTo(installed);
    assertThat(bash(INSTALL)).isEqualTo(new Result(0, installed, ""));
  }

  @ParameterizedTest
  @CsvSource({"3.8.7, false", "3.9.16, false", "3.10.0, true", "4.0.0-rc-4, true"})
  void theMachinesMavenIsUsedUnlessItIsTooOld(String version, boolean used) throws Exception {
    micromamba();
    curl();
    program("mvn", "echo 'Apache Maven " + version + " (abc)'");

    assertThat(bash(INSTALL).out()).containsExactly(jdk(), used ? home + "/bin/mvn" : maven());
  }

  @Test
  void theInstalledMavenWinsOverAnOlderOneThatALaterPathPutsFirst() throws Exception {
    micromamba();
    curl();
    program("mvn", "echo 'Apache Maven 3.9.16'");

    Result result = bash(INSTALL + "; PATH=$HOME/bin:$PATH; " + INSTALL);

    assertThat(result.out()).containsExactly(jdk(), maven(), jdk(), maven());
    assertThat(result.err()).containsOnlyOnce("installing Maven");
  }

  @Test
  void aMavenWithAnotherChecksumIsNotInstalled() throws Exception {
    micromamba();
    curl();
    Files.write(home.resolve("maven.tar.gz"), new byte[1], StandardOpenOption.APPEND);

    Result refused = bash(INSTALL);

    assertThat(refused.exit()).isEqualTo(9);
    assertThat(refused.err()).contains("has the wrong checksum");
    assertThat(Path.of(maven())).doesNotExist();
  }

  @Test
  void anInterruptedInstallationIsRepeated() throws Exception {
    micromamba();
    curl();
    assertThat(bash(INSTALL).exit()).isZero();
    Files.createFile(tools().resolve("openjdk-25-jdk-headless.partial"));

    Result again = bash(INSTALL);

    assertThat(again.err()).contains("installing openjdk=25");
    assertThat(again.out()).contains(jdk());
  }

  @Test
  void withoutAnInstallerOneLineHasTheCommand() throws Exception {
    Result refused = bash(INSTALL);

    assertThat(refused.exit()).isEqualTo(9);
    assertThat(refused.err().lines()).hasSize(1);
    assertThat(refused.err())
        .contains("sudo apt-get install", "apache-maven", "conda-forge openjdk=25");
  }

  @Test
  void thePrintedCommandInstallsEverything() throws Exception {
    program("micromamba", "exit 1");
    String refusal = bash(INSTALL).err();
    micromamba();
    program("sudo", "exec \"$@\"");

    assertThat(bash(refusal.substring(refusal.indexOf("sudo "))).exit()).isZero();

    assertThat(bash(INSTALL)).isEqualTo(new Result(0, List.of(jdk(), maven()), ""));
  }

  @Test
  void aPackageThatWouldRemoveAnotherIsNotInstalled() throws Exception {
    program("id", "echo 0");

    assertThat(bash(". ./packages.sh; need_packages containerd:containerd").exit()).isEqualTo(9);
    assertThat(home.resolve("bin/docker-removed")).doesNotExist();
  }

  @Test
  void aPackageMayBeKnownByAFileThatIsNoProgram() throws Exception {
    String script = ". ./packages.sh; need_packages \"$HOME/keys.gpg:keyring\"";
    assertThat(bash(script).exit()).isEqualTo(9);

    Files.createFile(home.resolve("keys.gpg"));

    assertThat(bash(script).exit()).isZero();
  }

  private Path tools() {
    return home.resolve("my cache/kurve/conda");
  }

  private String jdk() {
    return tools() + "/openjdk-25-jdk-headless/lib/jvm";
  }

  private String maven() {
    return home + "/my cache/kurve/apache-maven-3.10.3/bin/mvn";
  }

  /** Returns the archive's checksum. */
  private String packMaven() throws Exception {
    program("packed", "echo 'Apache Maven 3.10.3'");
    String pack =
        "tar -C bin --transform 's|packed|apache-maven-3.10.3/bin/mvn|' -czf maven.tar.gz packed";
    return bash(pack + "; sha512sum <maven.tar.gz").out().getFirst().substring(0, 128);
  }

  private void curl() throws IOException {
    Files.createLink(home.resolve("bin/curl"), home.resolve("bin/download"));
  }

  private void micromamba() throws IOException {
    program(
        "micromamba",
        """
        until [ "$1" = -p ]; do shift; done
        case "$*" in *openjdk=25) ;; *) exit 1 ;; esac
        mkdir -p "$2/lib/jvm/bin"
        for name in java javac; do ln "$HOME/bin/installed" "$2/lib/jvm/bin/$name"; done
        """);
  }

  private void program(String name, String body) throws IOException {
    Path file = Files.writeString(home.resolve("bin", name), "#!/bin/sh\n" + body + "\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }

  private Result bash(String script) throws IOException, InterruptedException {
    Path err = home.resolve("err");
    ProcessBuilder builder =
        new ProcessBuilder("bash", "--norc", "-euo", "pipefail", "-c", script)
            .directory(home.toFile())
            .redirectError(err.toFile());
    builder.environment().clear();
    builder.environment().put("HOME", home.toString());
    builder.environment().put("PATH", home + "/bin");
    builder.environment().put("XDG_CACHE_HOME", home + "/my cache");
    Process process = builder.start();
    String out = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Result(process.waitFor(), out.lines().toList(), Files.readString(err));
  }
}
