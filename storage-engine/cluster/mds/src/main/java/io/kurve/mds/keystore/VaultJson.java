package io.kurve.mds.keystore;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/** The bodies of Vault's requests and replies. */
final class VaultJson {
  private static final JsonFactory JSON = new JsonFactory();

  private VaultJson() {}

  static byte[] write(Map<String, String> fields) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JsonGenerator out = JSON.createGenerator(bytes)) {
      out.writeStartObject();
      for (Map.Entry<String, String> field : fields.entrySet()) {
        out.writeStringField(field.getKey(), field.getValue());
      }
      out.writeEndObject();
    }
    return bytes.toByteArray();
  }

  /** The scalar values by JSON pointer, such as {@code /data/plaintext}; none if it is not JSON. */
  static Map<String, String> read(byte[] body) {
    Map<String, String> values = new HashMap<>();
    try (JsonParser in = JSON.createParser(body)) {
      for (JsonToken token = in.nextToken(); token != null; token = in.nextToken()) {
        if (token.isScalarValue() && token != JsonToken.VALUE_NULL) {
          values.put(in.getParsingContext().pathAsPointer().toString(), in.getText());
        }
      }
    } catch (IOException notJson) {
      // The parser's message may quote a key. The caller reports the value that it misses.
      return Map.of();
    }
    return Map.copyOf(values);
  }
}
