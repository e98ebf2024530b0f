package io.kurve.dist.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The files of build/package, used without a checkout, a JDK or Maven. */
@Tag("long")
@TestInstance(Lifecycle.PER_CLASS)
final class PackageIT {
  private static final Pattern SERVER = Pattern.compile("/opt/kurve/bin/kurve (\\S+)(.*)");
  private static final Pattern OPTION = Pattern.compile("--[a-z][a-z-]*");

  private Path folder = Path.of("");
  private Path release = folder;
  private Path installed = folder;
  private String version = "";

  @BeforeAll
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void packageAndUnpack(@TempDir Path temporary) throws Exception {
    folder = temporary.toRealPath();
    release = folder.resolve("the release");
    version = Shell.run(Shell.ROOT + "/build/version").ok().out().strip();
    Shell.kurve("--version").ok();
    Path jar = Shell.ROOT.resolve("dist/target/kurve/lib/kurve-dist-" + version + ".jar");
    FileTime built = Files.getLastModifiedTime(jar);

    Shell.await(
            Shell.start(Shell.ROOT + "/build/package", release.toString()), Duration.ofMinutes(20))
        .ok();

    assertThat(Files.getLastModifiedTime(jar)).as("the build is reused").isEqualTo(built);
    Path programs = Files.createDirectory(folder.resolve("my programs"));
    bash("tar -xzf \"$1\"/*.tar.gz -C \"$2\"", release, programs);
    assertThat(names(programs)).as("top folders").hasSize(1);
    installed = programs.resolve(names(programs).getFirst());
    bash(
        """
        mkdir "$1"; ln -sr "$2"/bin/* "$1"
        for name in bash cat dirname readlink sync; do ln -s "$(command -v $name)" "$1"; done
        """,
        folder.resolve("path"),
        installed);
  }

  @Test
  void theReleaseHasOneVersionAndValidChecksums() throws Exception {
    String name = "kurve-" + version;
    String top = installed.getFileName().toString();
    assertThat(top).isIn(name + "-linux-amd64", name + "-linux-arm64");
    assertThat(names(release))
        .containsExactlyInAnyOrder(
            top + ".tar.gz", name + ".tgz", name + ".cdx.json", "SHA256SUMS");
    assertThat(bash("cd \"$1\"; sha256sum --check SHA256SUMS", release).lines()).hasSize(3);
    assertThat(bash("tar -tzf \"$1\"/*.tgz", release))
        .contains("kurve/Chart.yaml", "kurve/values-one-node.yaml");
    assertThat(run("kurve", "--version")).startsWith("kurve " + version);
    assertThat(run("kubectl-kurve", "--help")).contains("Usage: kubectl kurve");
  }

  @Test
  void theLinksOfTheTopPagesLeadToFilesOfThePackage() throws Exception {
    List<String> links =
        Pattern.compile("]\\(([^):#]+)[)#]")
            .matcher(bash("cat \"$1\"/*.md", installed))
            .results()
            .map(link -> link.group(1))
            .toList();

    assertThat(links).isNotEmpty().allSatisfy(link -> assertThat(installed.resolve(link)).exists());
  }

  @Test
  void theBillOfMaterialsListsEveryJar() throws Exception {
    JsonNode bom =
        new ObjectMapper().readTree(release.resolve("kurve-" + version + ".cdx.json").toFile());
    List<String> listed = new ArrayList<>(List.of("kurve-dist-" + version));
    for (JsonNode component : bom.get("components")) {
      listed.add(component.get("name").asText() + "-" + component.get("version").asText());
    }

    assertThat(bom.get("bomFormat").asText()).isEqualTo("CycloneDX");
    assertThat(names(installed.resolve("lib")))
        .allMatch(jar -> listed.stream().anyMatch(jar::startsWith));
  }

  @Test
  void bashCompletesCommands() throws Exception {
    String script =
        """
        set +eu; . "$1/share/bash-completion/completions/kurve"
        COMP_LINE='kurve volume cre' COMP_WORDS=(kurve volume cre) COMP_CWORD=2
        _complete_kurve; echo "${COMPREPLY[@]}"
        """;

    assertThat(bash(script, installed).strip()).isEqualTo("create");
  }

  @Test
  void theUnitsUseOptionsThatTheServersHave() throws Exception {
    String units = bash("cat \"$1\"/share/systemd/*.service", installed);
    List<MatchResult> commands =
        SERVER.matcher(units.replace("\\\n", "").replace(" -- ", "\n")).results().toList();

    assertThat(commands.stream().map(command -> command.group(1)))
        .contains("mds", "chunkserver", "metaserver", "keeper", "volume-host");
    for (MatchResult command : commands) {
      List<String> options =
          OPTION.matcher(command.group(2)).results().map(MatchResult::group).toList();
      assertThat(run("kurve", command.group(1), "--help")).contains(options);
    }
  }

  @Test
  void aReadOnlyInstallationRunsAPlaygroundInEightGibibytes() throws Exception {
    Path disk = folder.resolve("a disk");
    bash("mount --bind -o ro \"$1\" \"$1\"", installed);
    try {
      bash(
          """
          mkdir "$1"; truncate -s 8G "$1.img"; mkfs.ext4 -q -m 0 "$1.img"
          mount -o loop "$1.img" "$1"
          """,
          disk);
      try {
        usePlayground(disk.resolve("playground"));
      } finally {
        bash("umount --lazy \"$1\"", disk);
      }
    } finally {
      bash("umount --lazy \"$1\"", installed);
    }
  }

  private void usePlayground(Path playground) throws Exception {
    String dir = "--dir=" + playground;
    Path data = folder.resolve("data");
    try {
      run("kurve", "playground", dir);
      JsonNode status =
          new ObjectMapper().readTree(run("kurve", "playground", "status", dir, "-o", "json"));
      assertThat(status.get("processes")).hasSize(7);
      for (JsonNode process : status.get("processes")) {
        assertThat(TestPlayground.commandLine(process.get("pid").asLong()))
            .startsWith(installed + "/runtime/bin/java")
            .contains("-Xmx", "-XX:+ExitOnOutOfMemoryError")
            .doesNotContain(Shell.ROOT + "/dist");
        assertThat(Files.readAllLines(Path.of("/proc", process.get("pid").asText(), "maps")))
            .as("the class archive of %s, at its fixed address", process.get("name"))
            .anyMatch(
                line -> line.matches("80000....-.*") && line.endsWith(installed + "/kurve.jsa"));
      }
      bash(
          "head -c 8M /dev/urandom >\"$1\"; dd if=\"$1\" of=/dev/kurve/demo bs=1M conv=nocreat,fsync",
          data);
      run("kurve", "playground", "down", dir);
      run("kurve", "playground", "up", dir);
      bash("cmp -n 8M \"$1\" /dev/kurve/demo", data);
    } finally {
      if (Files.exists(playground)) {
        run("kurve", "playground", "destroy", "--yes", dir);
      }
    }
  }

  /** Runs a program through its link, with an empty environment and a PATH that has no Java. */
  private String run(String... command) throws Exception {
    Stream<String> env = Stream.of("env", "-i", "--chdir=" + folder, "PATH=" + folder + "/path");
    return Shell.run(Stream.concat(env, Stream.of(command)).toArray(String[]::new)).ok().out();
  }

  private static String bash(String script, Path... paths) throws Exception {
    return Shell.await(Shell.script(script, paths)).ok().out();
  }

  private static List<String> names(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).toList();
    }
  }
}
