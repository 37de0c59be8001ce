package sparkc.rdd;

import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.spark.TaskKilledException;
import org.apache.spark.util.collection.SizeTrackingVector;
import scala.collection.Iterator;
import scala.reflect.ClassTag;

/**
 * The objects of persisted partitions in this JVM's heap. Those that were used least recently go
 * first. The class is the lock.
 */
final class Blocks {
  private static final int ELEMENTS_PER_MEASUREMENT = 16;
  private static final Map<Key, Block> ALL = new LinkedHashMap<>(16, 0.75f, true);
  private static final Set<Key> FILLING = new HashSet<>();
  private static long usedBytes; // with those of the blocks that are being filled

  /**
   * `store` is new each time that an RDD is persisted. `loader` is that of the objects' classes.
   */
  record Key(int store, int part, long loader) {}

  static final class Block {
    final long token; // Rows
    private SizeTrackingVector<Object> objects;
    private long bytes;
    private int pins;
    private boolean
        isPartial; // the start of a partition that does not fit, until a task has read it

    private Block(long token, ClassTag<Object> tag) {
      this.token = token;
      objects = new SizeTrackingVector<>(tag);
    }

    Iterator<Object> iterator() {
      return objects.iterator();
    }
  }

  private Blocks() {}

  /** The block stays until `pins` is released. Null: it is not here. */
  static synchronized Block pin(Key key, List<Block> pins) {
    Block block = ALL.get(key);
    if (block != null) {
      block.pins++;
      pins.add(block);
    }
    return block;
  }

  private static synchronized void discard(Block block) {
    usedBytes -= block.bytes;
    block.bytes = 0;
    block.objects = null;
  }

  static synchronized void release(List<Block> pins) {
    pins.forEach(block -> block.pins--);
    pins.stream().filter(block -> block.isPartial).forEach(Blocks::discard);
    pins.clear();
  }

  /** Negative if it is not here. */
  static synchronized long bytesOf(Key key) {
    Block block = ALL.get(key);
    return block == null ? -1 : block.bytes;
  }

  static synchronized void remove(Predicate<Key> isUnwanted) {
    for (var all = ALL.entrySet().iterator(); all.hasNext(); ) {
      Map.Entry<Key, Block> each = all.next();
      if (each.getValue().pins == 0 && isUnwanted.test(each.getKey())) {
        usedBytes -= each.getValue().bytes;
        all.remove();
      }
    }
  }

  /** Of the stores up to `last`, only those that are `live` stay. */
  static void retain(Collection<Integer> live, int last) {
    Set<Integer> wanted = Set.copyOf(live);
    remove(key -> key.store() <= last && !wanted.contains(key.store()));
  }

  /** As in Spark, an RDD does not displace itself, or a scan would never find its blocks. */
  private static synchronized boolean resize(Key key, Block block, long bytes) {
    long more = bytes - block.bytes;
    if (usedBytes + more > Environment.STORAGE_BYTES && bytes <= Environment.STORAGE_BYTES) {
      remove(other -> usedBytes + more > Environment.STORAGE_BYTES && other.store() != key.store());
    }
    boolean fits = usedBytes + more <= Environment.STORAGE_BYTES;
    if (fits) {
      usedBytes += more;
      block.bytes = bytes;
    }
    return fits;
  }

  private static boolean unroll(Key key, Block block, Iterator<Object> objects) {
    for (int n = 0; objects.hasNext(); n++) {
      block.objects.$plus$eq(objects.next());
      if (n % ELEMENTS_PER_MEASUREMENT == 0
          && block.objects.estimateSize() > block.bytes
          && !resize(key, block, block.objects.estimateSize() * 9 / 8)) {
        return false;
      }
    }
    return resize(key, block, block.objects.estimateSize());
  }

  /** Null: the caller is to fill it, and others wait for that. */
  private static synchronized Block find(Key key, Long token, List<Block> pins) {
    try {
      while (FILLING.contains(key)) {
        Blocks.class.wait(); // a task that is cancelled is interrupted
      }
    } catch (InterruptedException error) {
      throw new TaskKilledException("its job was cancelled");
    }
    Block block = ALL.get(key);
    if (block != null && (token == null || token == block.token)) {
      return pin(key, pins);
    }
    FILLING.add(key);
    return null;
  }

  private static synchronized void finish(Key key, Block block, boolean fits, List<Block> pins) {
    Block dropped = fits ? ALL.put(key, block) : null;
    usedBytes -= dropped == null ? 0 : dropped.bytes;
    block.isPartial = !fits;
    block.pins++;
    pins.add(block);
    FILLING.remove(key);
    Blocks.class.notifyAll();
  }

  /**
   * The objects of the block, or else those of `source`, which become the block if they fit.
   *
   * @param isExact only a block with this token will do
   */
  static Iterator<Object> get(
      Key key,
      long token,
      boolean isExact,
      ClassTag<Object> tag,
      Supplier<Iterator<Object>> source,
      List<Block> pins) {
    Block known = find(key, isExact ? token : null, pins);
    if (known != null) {
      return known.iterator();
    }
    Block block = new Block(token, tag);
    boolean fits = false;
    try {
      Iterator<Object> objects = source.get();
      fits = unroll(key, block, objects);
      return fits
          ? block.iterator()
          : block
              .iterator()
              .concat(
                  () -> {
                    discard(block);
                    return objects;
                  });
    } finally {
      finish(key, block, fits, pins);
    }
  }
}
