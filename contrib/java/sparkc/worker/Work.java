package sparkc.worker;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import sparkc.shared.Loader;

/** A function of partitions that handles the batches itself, and begins its own attempts. */
public interface Work extends Serializable {
  /** The first byte of its payload. That of Spark's functions is Java's magic number. */
  byte MARK = 'W';

  void run(Job job) throws Throwable;

  default byte[] toPayload() {
    ByteArrayOutputStream payload = new ByteArrayOutputStream();
    payload.write(MARK);
    try (ObjectOutputStream out = new ObjectOutputStream(payload)) {
      out.writeObject(this);
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
    return payload.toByteArray();
  }

  static boolean isOne(ByteBuffer payload) {
    return payload.hasRemaining() && payload.get(0) == MARK;
  }

  static Work of(ByteBuffer payload, Loader loader) {
    byte[] bytes = new byte[payload.remaining() - 1];
    payload.get(1, bytes);
    return (Work) loader.deserialize(bytes);
  }
}
