package io.kurve.dist;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** build/packages.sh without a JDK and Maven. Scripts stand in for the package managers. */
final class InstallPackagesTest {
  private static final String INSTALL =
      ". ./packages.sh; need_packages \"$jdk_package\" mvn:maven; find_jdk; command -v mvn";

  @TempDir Path home = Path.of("");

  private record Result(int exit, List<String> out, String err) {}

  /** As on Debian 12, apt has Maven but no JDK 25. */
  @BeforeEach
  void freshMachine() throws IOException {
    for (String script : List.of("packages.sh", "find-jdk.sh")) {
      String text = Files.readString(Path.of("../build", script));
      Files.writeString(home.resolve(script), text.replace("/usr/lib/jvm/*", ""));
    }
    Path bin = Files.createDirectory(home.resolve("bin"));
    for (String name :
        List.of("sed", "head", "dirname", "readlink", "mkdir", "rm", "ln", "flock")) {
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
          "install -y "*maven) ln '%1$s/installed' '%1$s/mvn' ;;
        esac
        """
            .formatted(bin));
  }

  @Test
  void rootGetsWhatAptHasFromAptAndTheRestFromCondaForge() throws Exception {
    program("id", "echo 0");
    micromamba();

    assertThat(bash(INSTALL).out()).containsExactly(jdk(), home + "/bin/mvn");
  }

  @Test
  void anotherUserGetsBothFromCondaForgeOnce() throws Exception {
    micromamba();
    List<String> installed = List.of(jdk(), tools() + "/bin/mvn");

    assertThat(bash(INSTALL).out()).isEqualTo(installed);
    assertThat(bash(INSTALL)).isEqualTo(new Result(0, installed, ""));
  }

  @Test
  void anInterruptedInstallationIsRepeated() throws Exception {
    micromamba();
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
    assertThat(refused.err()).contains("sudo apt-get install", " maven", "conda-forge openjdk=25");
  }

  @Test
  void thePrintedCommandInstallsEverything() throws Exception {
    program("micromamba", "exit 1");
    String refusal = bash(INSTALL).err();
    micromamba();
    program("sudo", "exec \"$@\"");

    assertThat(bash(refusal.substring(refusal.indexOf("sudo "))).exit()).isZero();

    assertThat(bash(INSTALL)).isEqualTo(new Result(0, List.of(jdk(), home + "/bin/mvn"), ""));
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

  private void micromamba() throws IOException {
    program(
        "micromamba",
        """
        until [ "$1" = -p ]; do shift; done
        case "$*" in
          *openjdk=25) bin=$2/lib/jvm/bin programs="java javac" ;;
          *) bin=$2/bin programs=mvn ;;
        esac
        mkdir -p "$bin"
        for name in $programs; do ln "$HOME/bin/installed" "$bin/$name"; done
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
