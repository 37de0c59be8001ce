package sparkc.rdd;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.spark.serializer.SerializerManager;

/**
 * The partitions that the engine has sent to one task. An RDD may read them in any order and
 * several times, so they are held, and beyond a limit in a file.
 */
final class Inputs implements AutoCloseable {
  /** The input of the row that makes the engine start a task. */
  static final int MARKER = -1;

  private static final int KINDS = 3;

  private record Spilled(long offset, int length) {}

  private final Map<Long, List<Object>> chunks = new HashMap<>(); // byte[] or Spilled
  private final SerializerManager serializers = Environment.get().serializerManager();
  private long freeBytes = Environment.bufferBytes();
  private RandomAccessFile file;
  private long fileBytes;

  static int ofShuffle(int id) {
    return id * KINDS;
  }

  static int ofPersisted(int rdd) {
    return rdd * KINDS + 1;
  }

  static int ofDataset(int rdd) {
    return rdd * KINDS + 2;
  }

  /** The ID of the persisted RDD; negative for another input. */
  static int persistedOf(int input) {
    return input % KINDS == 1 ? input / KINDS : -1;
  }

  static long key(int input, int part) {
    return (long) input << Integer.SIZE | part;
  }

  private Spilled spill(byte[] plain) throws IOException {
    if (file == null) {
      Path path = Environment.temporaryFile("input_" + UUID.randomUUID());
      file = new RandomAccessFile(path.toFile(), "rw");
      Files.delete(path);
    }
    byte[] bytes = plain;
    if (serializers.encryptionEnabled()) {
      ByteArrayOutputStream encrypted = new ByteArrayOutputStream();
      try (OutputStream out = serializers.wrapForEncryption(encrypted)) {
        out.write(plain);
      }
      bytes = encrypted.toByteArray();
    }
    file.write(bytes);
    fileBytes += bytes.length;
    return new Spilled(fileBytes - bytes.length, bytes.length);
  }

  /** All are added before any is read. */
  void add(long key, byte[] bytes) throws IOException {
    freeBytes -= bytes.length;
    chunks.computeIfAbsent(key, k -> new ArrayList<>()).add(freeBytes < 0 ? spill(bytes) : bytes);
  }

  private synchronized byte[] load(Object chunk) {
    if (!(chunk instanceof Spilled spilled)) {
      return (byte[]) chunk;
    }
    byte[] bytes = new byte[spilled.length()];
    try {
      file.seek(spilled.offset());
      file.readFully(bytes);
      if (!serializers.encryptionEnabled()) {
        return bytes;
      }
      try (var in = serializers.wrapForEncryption(new ByteArrayInputStream(bytes))) {
        return in.readAllBytes();
      }
    } catch (IOException error) {
      throw new UncheckedIOException("Cannot read the spilled input of a task.", error);
    }
  }

  Iterator<byte[]> read(long key) {
    return chunks.getOrDefault(key, List.of()).stream().map(this::load).iterator();
  }

  @Override
  public void close() throws IOException {
    if (file != null) {
      file.close();
    }
  }
}
