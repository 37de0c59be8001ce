package sparkc.rdd;

import java.io.OutputStream;
import java.util.Arrays;

/** A growing array without the locks of ByteArrayOutputStream. */
final class Bytes extends OutputStream {
  private static final int SIZE_MAX = Integer.MAX_VALUE - 8;

  byte[] array = new byte[64];
  int size;

  private void reserve(int more) {
    if (more > array.length - size) {
      grow((long) size + more);
    }
  }

  private void grow(long needed) {
    if (needed > SIZE_MAX) {
      throw new IllegalArgumentException(
          "An element or a task's result has more than 2 GiB. Use more partitions.");
    }
    array = Arrays.copyOf(array, (int) Math.min(Math.max(needed, size * 2L), SIZE_MAX));
  }

  @Override
  public void write(int value) {
    reserve(1);
    array[size++] = (byte) value;
  }

  @Override
  public void write(byte[] bytes, int start, int length) {
    reserve(length);
    System.arraycopy(bytes, start, array, size, length);
    size += length;
  }

  void putLong(long value) {
    reserve(Long.BYTES);
    for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
      array[size++] = (byte) (value >>> shift);
    }
  }

  /** As a zigzag varint. */
  void putNumber(long value) {
    reserve(10);
    long rest = (value << 1) ^ (value >> 63);
    for (; (rest & ~0x7FL) != 0; rest >>>= 7) {
      array[size++] = (byte) (rest | 0x80);
    }
    array[size++] = (byte) rest;
  }

  /** False if the text has another character; the bytes are then of no use. */
  boolean putLatin1(String text) {
    int length = text.length();
    int all = 0;
    reserve(length);
    for (int i = 0; i < length; i++) {
      char c = text.charAt(i);
      all |= c;
      array[size + i] = (byte) c;
    }
    size += length;
    return all <= 0xFF;
  }
}
