package sparkc.worker;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A record (roles/common/plan/record.h). Of fields with the same key, the first one counts. */
final class Fields {
  private final Map<String, List<ByteBuffer>> values = new HashMap<>();

  Fields(ByteBuffer bytes) {
    ByteBuffer rest = bytes.slice().order(ByteOrder.LITTLE_ENDIAN);
    while (rest.hasRemaining()) {
      values.computeIfAbsent(decode(part(rest)), key -> new ArrayList<>()).add(part(rest));
    }
  }

  private static ByteBuffer part(ByteBuffer rest) {
    int length = rest.getInt();
    ByteBuffer part = rest.slice(rest.position(), length);
    rest.position(rest.position() + length);
    return part;
  }

  static String decode(ByteBuffer bytes) {
    return StandardCharsets.UTF_8.decode(bytes.duplicate()).toString();
  }

  /** A record of one field. */
  static byte[] encode(String key, String value) {
    byte[] name = key.getBytes(StandardCharsets.UTF_8);
    byte[] text = value.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(2 * Integer.BYTES + name.length + text.length)
        .order(ByteOrder.LITTLE_ENDIAN)
        .putInt(name.length)
        .put(name)
        .putInt(text.length)
        .put(text)
        .array();
  }

  List<ByteBuffer> all(String key) {
    return values.getOrDefault(key, List.of());
  }

  boolean has(String key) {
    return values.containsKey(key);
  }

  byte[] bytes(String key) {
    ByteBuffer value = all(key).get(0);
    byte[] copy = new byte[value.remaining()];
    value.get(0, copy);
    return copy;
  }

  /** Empty if there is none. */
  String text(String key) {
    return has(key) ? decode(all(key).get(0)) : "";
  }

  /** 0 if there is none. */
  long number(String key) {
    return has(key) ? Long.parseLong(text(key)) : 0;
  }

  List<Fields> records(String key) {
    return all(key).stream().map(Fields::new).toList();
  }
}
