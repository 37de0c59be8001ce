package sparkc.rdd;

import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.NoSuchElementException;
import org.apache.spark.serializer.DeserializationStream;
import org.apache.spark.serializer.Serializer;
import org.apache.spark.serializer.SerializerInstance;
import scala.Tuple2;
import scala.collection.AbstractIterator;
import scala.runtime.BoxedUnit;

/** The objects of a partition that RecordWriter has encoded. One thread. */
final class RecordReader extends AbstractIterator<Object> {
  private final Serializer serializer;
  private final Iterator<byte[]> chunks;
  private SerializerInstance instance;
  private DeserializationStream others;
  private byte[] frame;
  private int at;
  private int taggedEnd;

  /** No chunk is empty, and each frame begins one. */
  RecordReader(Serializer serializer, Iterator<byte[]> chunks) {
    this.serializer = serializer;
    this.chunks = chunks;
  }

  private void readFrame() {
    frame = chunks.next();
    ByteBuffer header = ByteBuffer.wrap(frame);
    at = RecordWriter.HEADER_BYTES;
    taggedEnd = at + header.getInt();
    int size = Math.addExact(taggedEnd, header.getInt());
    if (frame.length < size) {
      ByteBuffer whole = ByteBuffer.allocate(size).put(frame);
      while (whole.hasRemaining()) {
        whole.put(chunks.next());
      }
      frame = whole.array();
    }
    if (size > taggedEnd) {
      instance = instance == null ? serializer.newInstance() : instance;
      others = instance.deserializeStream(new ByteArrayInputStream(frame, taggedEnd, size));
    }
  }

  @Override
  public boolean hasNext() {
    if (at < taggedEnd) {
      return true;
    }
    if (others != null) {
      others.close();
      others = null;
    }
    frame = null;
    if (chunks.hasNext()) {
      readFrame();
    }
    return at < taggedEnd;
  }

  private long number() {
    long bits = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = frame[at++];
      bits |= (next & 0x7FL) << shift;
      if (next >= 0) {
        return (bits >>> 1) ^ -(bits & 1);
      }
    }
  }

  private double fraction() {
    long bits = 0;
    for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
      bits |= (frame[at++] & 0xFFL) << shift;
    }
    return Double.longBitsToDouble(bits);
  }

  private String latin1() {
    int length = (int) number();
    at += length;
    return new String(frame, at - length, length, StandardCharsets.ISO_8859_1);
  }

  private String utf16() {
    char[] chars = new char[(int) number()];
    for (int i = 0; i < chars.length; i++) {
      chars[i] = (char) number();
    }
    return new String(chars);
  }

  private Object read() {
    return switch (frame[at++]) {
      case RecordWriter.PAIR -> new Tuple2<>(read(), read());
      case RecordWriter.INT -> Integer.valueOf((int) number());
      case RecordWriter.LONG -> Long.valueOf(number());
      case RecordWriter.DOUBLE -> Double.valueOf(fraction());
      case RecordWriter.LATIN_1 -> latin1();
      case RecordWriter.UTF_16 -> utf16();
      case RecordWriter.NULL -> null;
      case RecordWriter.UNIT -> BoxedUnit.UNIT;
      case RecordWriter.OTHER -> others.readObject(RecordWriter.ANY);
      default -> throw new IllegalStateException("The bytes of a partition are damaged.");
    };
  }

  @Override
  public Object next() {
    if (!hasNext()) {
      throw new NoSuchElementException("next on empty iterator");
    }
    return read();
  }
}
