package io.kurve.dist.process;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The volumes of one test. Closing removes them with their mounts and snapshots. */
final class TestVolumes implements AutoCloseable {
  private final TestPlayground playground;
  private final List<String> names = new ArrayList<>();
  private final List<Path> mounts = new ArrayList<>();

  TestVolumes(TestPlayground playground) {
    this.playground = playground;
  }

  /** Creates and attaches a volume, and returns its device. */
  Path create(String name, String... options) throws Exception {
    playground.json(
        Stream.concat(Stream.of("volume", "create", name), Stream.of(options))
            .toArray(String[]::new));
    names.add(name);
    playground.json("volume", "attach", name);
    return Path.of("/dev/kurve", name);
  }

  /** Deletes the volume, but not its snapshots. */
  void delete(String name) throws Exception {
    if (!playground.json("volume", "info", name).get("attachments").isEmpty()) {
      playground.json("volume", "detach", name);
    }
    playground.json("volume", "delete", name, "--retention", "0");
  }

  Path mount(Path device, Path folder, String options) throws Exception {
    Files.createDirectories(folder);
    Shell.run("mount", "-o", options, device.toString(), folder.toString()).ok();
    mounts.add(folder);
    return folder;
  }

  void unmount(Path folder) throws Exception {
    Shell.run("umount", folder.toString()).ok();
    mounts.remove(folder);
  }

  /** Returns -1 while the figure is unknown. */
  long usedBytes(String name) throws Exception {
    return playground.json("volume", "info", name).get("used_bytes").asLong(-1);
  }

  @Override
  public void close() throws Exception {
    for (Path mount : List.copyOf(mounts)) {
      unmount(mount);
    }
    for (JsonNode snapshot : playground.json("snapshot", "list").get("snapshots")) {
      String volume = snapshot.get("volume").asText();
      if (names.contains(volume)) {
        playground.json("snapshot", "delete", volume + "@" + snapshot.get("name").asText());
      }
    }
    for (JsonNode volume : playground.json("volume", "list").get("volumes")) {
      String name = volume.get("name").asText();
      if (names.contains(name) && volume.get("state").asText().equals("active")) {
        delete(name);
      }
    }
  }
}
