package sparkc.storage;

import java.io.EOFException;
import java.io.IOException;
import org.apache.hadoop.fs.FSInputStream;
import org.apache.hadoop.fs.FileSystem;

/** Reads a file as it was listed, in ranges that grow while the reader goes straight on. */
final class RangeReader extends FSInputStream {
  private static final int RANGE_BYTES_MIN = 256 << 10;
  private static final int RANGE_BYTES_MAX = 8 << 20;

  private final EngineFileSystem files;
  private final EngineFileSystem.Entry file;
  private final FileSystem.Statistics statistics;
  private byte[] range = {};
  private long rangeStart;
  private long position;

  RangeReader(
      EngineFileSystem files, EngineFileSystem.Entry file, FileSystem.Statistics statistics) {
    this.files = files;
    this.file = file;
    this.statistics = statistics;
  }

  /** How many bytes from the position on are at hand; 0 at the end. */
  private int fill() throws IOException {
    long end = rangeStart + range.length;
    if (position >= file.size()) {
      return 0;
    }
    if (position < rangeStart || position >= end) {
      int wanted = Math.min(position == end ? 4 * range.length : 0, RANGE_BYTES_MAX);
      long length = Math.min(Math.max(wanted, RANGE_BYTES_MIN), file.size() - position);
      String[] facts = file.facts();
      range = files.ask("read", file.path(), facts[0], facts[1], facts[2], position, length).get(0);
      rangeStart = position;
      statistics.incrementBytesRead(range.length);
    }
    return (int) (rangeStart + range.length - position);
  }

  @Override
  public synchronized int read() throws IOException {
    return fill() == 0 ? -1 : range[(int) (position++ - rangeStart)] & 0xFF;
  }

  @Override
  public synchronized int read(byte[] to, int start, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    int taken = Math.min(fill(), length);
    if (taken == 0) {
      return -1;
    }
    System.arraycopy(range, (int) (position - rangeStart), to, start, taken);
    position += taken;
    return taken;
  }

  @Override
  public synchronized int available() {
    return (int) Math.min(Math.max(file.size() - position, 0), Integer.MAX_VALUE);
  }

  @Override
  public synchronized void seek(long to) throws IOException {
    if (to < 0) {
      throw new EOFException("Cannot seek to " + to + " in " + file.path() + ".");
    }
    position = to;
  }

  @Override
  public synchronized long getPos() {
    return position;
  }

  @Override
  public boolean seekToNewSource(long target) {
    return false;
  }
}
