package io.kurve.blockdev.mount;

import io.kurve.fsclient.MountSettings;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** Where and how a file system is mounted. It is stored in the notes of the mount's settings. */
record MountPlace(String path, boolean readOnly) {
  private static final String PATH = "path";

  static MountPlace of(MountSettings settings) {
    return new MountPlace(Objects.requireNonNull(settings.notes().get(PATH)), settings.readOnly());
  }

  Map<String, String> addedTo(Map<String, String> notes) {
    Map<String, String> all = new HashMap<>(notes);
    all.put(PATH, path);
    all.put(MountSettings.READ_ONLY, Boolean.toString(readOnly));
    return all;
  }
}
