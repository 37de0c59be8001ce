package sparkc.shared;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.spark.TaskContext;
import org.apache.spark.util.AccumulatorContext;
import org.apache.spark.util.AccumulatorV2;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Brings the updates of a task to the program. They travel as Python's do, so the engine counts a
 * task once in its job.
 */
public final class Accumulators {
  private static final Map<Long, WeakReference<Tally>> TALLIES = new ConcurrentHashMap<>();
  private static final AtomicLong IDS = new AtomicLong();

  /** The partitions of a stage that have been counted, since a later job may compute them again. */
  public static final class Tally {
    public final long id = IDS.incrementAndGet();
    private final BitSet counted = new BitSet();

    public Tally() {
      long own = id;
      TALLIES.put(own, new WeakReference<>(this));
      Unreachable.then(this, () -> TALLIES.remove(own));
    }
  }

  private record Update(long tally, int partition, ArrayList<AccumulatorV2<?, ?>> accumulators)
      implements Serializable {}

  private Accumulators() {}

  /** With its length first; empty if the task has changed none. `tally` may be 0. */
  public static byte[] updates(TaskContext task, long tally) {
    ArrayList<AccumulatorV2<?, ?>> changed = new ArrayList<>();
    for (AccumulatorV2<?, ?> each :
        CollectionConverters.asJava(task.taskMetrics().accumulators())) {
      if (!each.name().exists(name -> name.startsWith("internal.metrics.")) && !each.isZero()) {
        changed.add(each);
      }
    }
    if (changed.isEmpty()) {
      return new byte[0];
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    bytes.writeBytes(new byte[Integer.BYTES]);
    try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
      out.writeObject(new Update(tally, task.partitionId(), changed));
    } catch (IOException error) {
      throw new UncheckedIOException("The value of an accumulator must be serializable.", error);
    }
    return ByteBuffer.wrap(bytes.toByteArray())
        .order(ByteOrder.LITTLE_ENDIAN)
        .putInt(0, bytes.size() - Integer.BYTES)
        .array();
  }

  private static boolean counts(Update update) {
    if (update.tally() == 0) {
      return true;
    }
    WeakReference<Tally> known = TALLIES.get(update.tally());
    Tally tally = known == null ? null : known.get();
    if (tally == null || tally.counted.get(update.partition())) {
      return false;
    }
    tally.counted.set(update.partition());
    return true;
  }

  /** In the application's JVM. `bytes` lack their length. */
  @SuppressWarnings("unchecked")
  public static synchronized void merge(byte[] bytes) {
    ClassLoader classes = Thread.currentThread().getContextClassLoader();
    Update update = (Update) Loader.read(new ByteArrayInputStream(bytes), classes);
    if (!counts(update)) {
      return;
    }
    for (AccumulatorV2<?, ?> each : update.accumulators()) {
      var own = AccumulatorContext.get(each.id());
      if (own.isDefined()) {
        ((AccumulatorV2<Object, Object>) own.get()).merge((AccumulatorV2<Object, Object>) each);
      }
    }
  }
}
