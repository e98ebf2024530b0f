package io.kurve.telemetry.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import io.kurve.core.data.ChunkAddress;
import io.kurve.core.id.AttachmentId;
import io.kurve.core.id.CopysetKey;
import io.kurve.core.id.RequestId;
import io.kurve.core.id.VolumeId;
import io.kurve.core.metadata.FileSystemHandle;
import io.kurve.core.metadata.VolumeHandle;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds the objects that a log line is about, so that no log statement has to name them twice. Ids
 * are recognized by their type, and a name by the words before it, as in {@code "volume {}"}.
 */
final class LineFields {
  private static final String VOLUME = "volume";
  private static final String FILE_SYSTEM = "file_system";
  private static final Pattern PLACEHOLDER = Pattern.compile("\\{}");

  private final Map<String, Object> fields = new LinkedHashMap<>();

  private LineFields() {}

  /** The first value of each field wins. Values are strings or numbers. */
  static Map<String, Object> of(ILoggingEvent event) {
    LineFields found = new LineFields();
    if (event.getKeyValuePairs() != null) {
      event.getKeyValuePairs().forEach(pair -> found.add(pair.key, pair.value));
    }
    @Nullable Object[] arguments =
        Objects.requireNonNullElse(event.getArgumentArray(), new Object[0]);
    List<String> before = List.of(PLACEHOLDER.split(String.valueOf(event.getMessage()), -1));
    for (int i = 0; i < Math.min(arguments.length, before.size()); i++) {
      found.add(keyAfter(before.get(i)), arguments[i]);
    }
    event.getMDCPropertyMap().forEach(found::add);
    return found.fields;
  }

  /** Empty if the words announce no name. */
  private static String keyAfter(String words) {
    if (words.endsWith("volume ") || words.endsWith("volume '")) {
      return VOLUME;
    }
    return words.endsWith("file system ") ? FILE_SYSTEM : "";
  }

  private void add(String key, @Nullable Object value) {
    switch (value) {
      case null -> {}
      case VolumeId id -> put("volume_id", id.value());
      case AttachmentId id -> put("attachment_id", id.value());
      case CopysetKey copyset -> put("copyset", copyset.toString());
      case ChunkAddress address -> add(key, address.volume());
      case RequestId id -> {
        put("request_id", id.withoutPart());
        put("request_part", id.part());
        add(key, id.attachment());
      }
      case VolumeHandle handle -> {
        put("volume_handle", handle.toString());
        add(key, handle.volume());
      }
      case FileSystemHandle handle -> put("volume_handle", handle.toString());
      case String text when key.equals(VOLUME) ->
          handleOf(text).ifPresentOrElse(handle -> add(key, handle), () -> put(key, text));
      // A log store may drop the lines in which a key has another type than before.
      case Long id when key.equals(FILE_SYSTEM) -> put("file_system_id", id);
      case Long number -> put(key, number);
      default -> put(key, value.toString());
    }
  }

  private static Optional<Object> handleOf(String text) {
    return Optional.<Object>empty()
        .or(() -> VolumeHandle.parse(text))
        .or(() -> FileSystemHandle.parse(text));
  }

  private void put(String key, Object value) {
    if (!key.isEmpty()) {
      fields.putIfAbsent(key, value);
    }
  }
}
