package sparkc.worker;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A record (roles/common/plan/record.h). Of fields with the same key, the first one counts. */
public final class Fields {
  private final Map<String, List<ByteBuffer>> values = new HashMap<>();

  public Fields(ByteBuffer bytes) {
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

  public static String decode(ByteBuffer bytes) {
    return StandardCharsets.UTF_8.decode(bytes.duplicate()).toString();
  }

  public static byte[] copy(ByteBuffer value) {
    byte[] copy = new byte[value.remaining()];
    value.get(0, copy);
    return copy;
  }

  /** Writes a record. */
  public static final class Builder {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    public Builder put(String key, byte[] value) {
      putPart(bytes, key.getBytes(StandardCharsets.UTF_8));
      putPart(bytes, value);
      return this;
    }

    public Builder put(String key, String value) {
      return put(key, value.getBytes(StandardCharsets.UTF_8));
    }

    public Builder put(String key, boolean value) {
      return put(key, value ? "1" : "0");
    }

    public byte[] toBytes() {
      return bytes.toByteArray();
    }
  }

  /** After its length. */
  static void putPart(ByteArrayOutputStream to, byte[] part) {
    to.writeBytes(
        ByteBuffer.allocate(Integer.BYTES)
            .order(ByteOrder.LITTLE_ENDIAN)
            .putInt(part.length)
            .array());
    to.writeBytes(part);
  }

  public Set<String> keys() {
    return values.keySet();
  }

  public List<String> texts(String key) {
    return all(key).stream().map(Fields::decode).toList();
  }

  public List<ByteBuffer> all(String key) {
    return values.getOrDefault(key, List.of());
  }

  public boolean has(String key) {
    return values.containsKey(key);
  }

  public byte[] bytes(String key) {
    return copy(all(key).get(0));
  }

  /** Empty if there is none. */
  public String text(String key) {
    return has(key) ? decode(all(key).get(0)) : "";
  }

  /** 0 if there is none. */
  public long number(String key) {
    return has(key) ? Long.parseLong(text(key)) : 0;
  }

  public List<Fields> records(String key) {
    return all(key).stream().map(Fields::new).toList();
  }
}
