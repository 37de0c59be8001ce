package sparkc.rdd;

import java.io.OutputStream;
import java.util.function.ObjIntConsumer;
import org.apache.spark.serializer.KryoSerializer;
import org.apache.spark.serializer.SerializationStream;
import org.apache.spark.serializer.Serializer;
import org.apache.spark.serializer.SerializerInstance;
import scala.Tuple2;
import scala.reflect.ClassTag;
import scala.reflect.ClassTag$;
import scala.runtime.BoxedUnit;

/**
 * Encodes objects for several partitions at once. One thread.
 *
 * <p>A partition is a series of frames. A frame is two lengths and two parts of bytes. The first
 * has a tag for each value, and after it a number, a string or the halves of a pair. The second is
 * a stream of the application's serializer, with the values that have the tag OTHER.
 */
final class RecordWriter {
  static final byte OTHER = 0;
  static final byte NULL = 1;
  static final byte INT = 2;
  static final byte LONG = 3;
  static final byte DOUBLE = 4;
  static final byte LATIN_1 = 5;
  static final byte UTF_16 = 6;
  static final byte PAIR = 7;
  static final byte UNIT = 8;
  static final int HEADER_BYTES = 2 * Integer.BYTES;
  static final ClassTag<Object> ANY = ClassTag$.MODULE$.Any();

  private static final int FRAME_BYTES = 1 << 20;
  private static final int STREAM_BYTES = 8 << 10; // about what a stream of Java's holds itself
  private static final int DEPTH_MAX = 16;

  private static final class Bucket {
    final Bytes tagged = new Bytes();
    Bytes others;
    SerializationStream stream;

    Bucket() {
      tagged.putLong(0); // for the header
    }

    int size() {
      return tagged.size + (others == null ? 0 : others.size + STREAM_BYTES);
    }
  }

  private final Serializer serializer;
  private final ObjIntConsumer<Bytes> frames;
  private final Bucket[] buckets;
  private final long heldBytesMax = Environment.bufferBytes();
  private long heldBytes;
  private SerializerInstance instance;
  private SerializationStream shared; // a stream of Kryo's is costly, and its values stand alone
  private Bucket target; // of `shared`

  /** `frames` borrows the bytes of a partition, which are a frame or a part of one. */
  RecordWriter(Serializer serializer, int partitions, ObjIntConsumer<Bytes> frames) {
    this.serializer = serializer;
    this.frames = frames;
    buckets = new Bucket[partitions];
  }

  private final class ToTarget extends OutputStream {
    @Override
    public void write(int value) {
      target.others.write(value);
    }

    @Override
    public void write(byte[] bytes, int start, int length) {
      target.others.write(bytes, start, length);
    }
  }

  private void writeOther(Bucket bucket, Object value) {
    bucket.tagged.write(OTHER);
    instance = instance == null ? serializer.newInstance() : instance;
    bucket.others = bucket.others == null ? new Bytes() : bucket.others;
    if (serializer instanceof KryoSerializer
        && serializer.supportsRelocationOfSerializedObjects()) {
      target = bucket;
      shared = shared == null ? instance.serializeStream(new ToTarget()) : shared;
      shared.writeObject(value, ANY).flush();
      return;
    }
    bucket.stream = bucket.stream == null ? instance.serializeStream(bucket.others) : bucket.stream;
    bucket.stream.writeObject(value, ANY);
  }

  private static void writeString(Bytes out, String text) {
    int start = out.size;
    out.write(LATIN_1);
    out.putNumber(text.length());
    if (!out.putLatin1(text)) {
      out.size = start;
      out.write(UTF_16); // a string need not be valid Unicode
      out.putNumber(text.length());
      text.chars().forEach(out::putNumber);
    }
  }

  private void write(Bucket bucket, Object value, int depth) {
    Bytes out = bucket.tagged;
    if (value instanceof Integer number) {
      out.write(INT);
      out.putNumber(number);
    } else if (value instanceof Long number) {
      out.write(LONG);
      out.putNumber(number);
    } else if (value instanceof String text) {
      writeString(out, text);
    } else if (value instanceof Double number) {
      out.write(DOUBLE);
      out.putLong(Double.doubleToRawLongBits(number));
    } else if (value instanceof Tuple2<?, ?> pair && depth < DEPTH_MAX) {
      out.write(PAIR);
      write(bucket, pair._1(), depth + 1);
      write(bucket, pair._2(), depth + 1);
    } else if (value == null || value == BoxedUnit.UNIT) {
      out.write(value == null ? NULL : UNIT);
    } else {
      writeOther(bucket, value);
    }
  }

  private Bucket bucket(int partition) {
    if (buckets[partition] == null) {
      buckets[partition] = new Bucket();
      heldBytes += HEADER_BYTES;
    }
    return buckets[partition];
  }

  private void added(int partition, int sizeBefore) {
    int size = buckets[partition].size();
    heldBytes += size - sizeBefore;
    if (size >= FRAME_BYTES) {
      flush(partition);
    } else if (heldBytes >= heldBytesMax) {
      flush();
    }
  }

  void add(int partition, Object value) {
    Bucket bucket = bucket(partition);
    int before = bucket.size();
    write(bucket, value, 0);
    added(partition, before);
  }

  /** It is read as a Tuple2. */
  void add(int partition, Object key, Object value) {
    Bucket bucket = bucket(partition);
    int before = bucket.size();
    bucket.tagged.write(PAIR);
    write(bucket, key, 1);
    write(bucket, value, 1);
    added(partition, before);
  }

  private void flush(int partition) {
    Bucket bucket = buckets[partition];
    buckets[partition] = null;
    heldBytes -= bucket.size();
    if (bucket.stream != null) {
      bucket.stream.close();
    }
    int others = bucket.others == null ? 0 : bucket.others.size;
    java.nio.ByteBuffer.wrap(bucket.tagged.array)
        .putInt(bucket.tagged.size - HEADER_BYTES)
        .putInt(others);
    if (others > FRAME_BYTES) {
      frames.accept(bucket.tagged, partition);
      frames.accept(bucket.others, partition);
      return;
    }
    if (others > 0) {
      bucket.tagged.write(bucket.others.array, 0, others);
    }
    frames.accept(bucket.tagged, partition);
  }

  /** After the last value. */
  void flush() {
    for (int partition = 0; partition < buckets.length; partition++) {
      if (buckets[partition] != null) {
        flush(partition);
      }
    }
    if (shared != null) {
      shared.close();
      shared = null;
    }
  }
}
