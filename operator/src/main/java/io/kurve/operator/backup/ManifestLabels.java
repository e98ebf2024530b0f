package io.kurve.operator.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kurve.core.metadata.Claim;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.DeflaterInputStream;
import java.util.zip.InflaterInputStream;

/**
 * Stores a JSON object in the labels of a backup.
 *
 * <pre>
 *   JSON ─> zlib ─> base64url ─> kurve.io/manifest-v1-0, -1, ... -5
 * </pre>
 */
final class ManifestLabels {

  /** The limit of {@code kurve backup create --label}. */
  static final int MAX_VALUE_CHARS = 317;

  /** A restore reads all labels of a backup from a pod's termination message, which has 4 KiB. */
  private static final int MAX_LABELS = 6;

  private ManifestLabels() {}

  /** Empty if the object is too large. */
  static Optional<Map<String, String>> write(ObjectNode object) {
    String text = Base64.getUrlEncoder().withoutPadding().encodeToString(compress(object));
    Map<String, String> labels = new TreeMap<>();
    for (int start = 0; start < text.length(); start += MAX_VALUE_CHARS) {
      labels.put(
          Claim.MANIFEST_LABEL_PREFIX + labels.size(),
          text.substring(start, Math.min(text.length(), start + MAX_VALUE_CHARS)));
    }
    return labels.size() <= MAX_LABELS ? Optional.of(labels) : Optional.empty();
  }

  private static byte[] compress(ObjectNode object) {
    byte[] json = object.toString().getBytes(StandardCharsets.UTF_8);
    try (InputStream in = new DeflaterInputStream(new ByteArrayInputStream(json))) {
      return in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException("an array can always be read", e);
    }
  }

  /**
   * Empty if the backup has no such labels.
   *
   * @throws IOException if they are malformed
   */
  static Optional<JsonNode> read(Map<String, String> labels) throws IOException {
    String text =
        IntStream.range(0, MAX_LABELS)
            .mapToObj(i -> labels.getOrDefault(Claim.MANIFEST_LABEL_PREFIX + i, ""))
            .collect(Collectors.joining());
    if (text.isEmpty()) {
      return Optional.empty();
    }
    InputStream encoded = new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
    try (InputStream in = new InflaterInputStream(Base64.getUrlDecoder().wrap(encoded))) {
      return Optional.of(new ObjectMapper().readTree(in.readAllBytes()));
    }
  }
}
