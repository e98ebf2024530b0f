package io.kurve.playground;

import io.kurve.core.failure.ErrorCode;
import io.kurve.core.failure.KurveException;
import io.kurve.core.telemetry.Setting;
import io.kurve.core.telemetry.SettingsFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The files from which a playground's servers take the settings of their logs and traces. */
public final class PlaygroundTelemetry {
  private final Layout layout;
  private final List<String> servers;

  PlaygroundTelemetry(Layout layout, List<String> servers) {
    this.layout = layout;
    this.servers = servers;
  }

  /**
   * @param names empty for all servers
   * @param reset whether to remove the earlier settings first
   * @return the settings of each of these servers
   */
  public Map<String, Map<Setting, String>> change(
      List<String> names, boolean reset, Map<Setting, String> changes) throws IOException {
    names.forEach(this::requireServer);
    Map<String, Map<Setting, String>> all = new LinkedHashMap<>();
    for (String name : names.isEmpty() ? servers : names) {
      Path file = layout.telemetryFile(name);
      Map<Setting, String> settings =
          new LinkedHashMap<>(reset ? Map.of() : SettingsFile.read(file));
      settings.putAll(changes);
      if (reset || !changes.isEmpty()) {
        replace(file, SettingsFile.format(settings));
      }
      all.put(name, settings);
    }
    return all;
  }

  private void requireServer(String name) {
    if (!servers.contains(name)) {
      throw new KurveException(
          ErrorCode.NOT_FOUND,
          "there is no Kurve server " + name + " in this playground",
          "its servers are " + String.join(", ", servers));
    }
  }

  /** A server must never read half of the file. */
  private static void replace(Path file, String text) throws IOException {
    Path draft = file.resolveSibling(file.getFileName() + "." + ProcessHandle.current().pid());
    Files.createDirectories(file.getParent());
    Files.writeString(draft, text);
    Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
  }
}
