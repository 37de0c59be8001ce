package sparkc.rdd;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import sparkc.shared.Accumulators;

/** What the engine has of a shuffle's map output, or of a persisted RDD. Any thread. */
final class Store {
  /** As a partition: a shuffle is kept whole. */
  static final int ALL = -1;

  private static final AtomicInteger IDS = new AtomicInteger();

  final int id = IDS.incrementAndGet();
  final Accumulators.Tally tally = new Accumulators.Tally();
  final ReentrantLock filling = new ReentrantLock();
  final Map<Integer, Kept> parts = new ConcurrentHashMap<>();

  /** How many jobs have added partitions, or have read a few of a shuffle's. */
  final AtomicInteger uses = new AtomicInteger();

  /** Its objects stay in the heap, and are computed again wherever they are missing. */
  volatile boolean isUnserializable;

  /** A shuffle's rows have been brought into the order of their partitions. */
  volatile boolean isArranged;

  static int lastId() {
    return IDS.get();
  }
}
