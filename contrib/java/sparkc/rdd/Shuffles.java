package sparkc.rdd;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import org.apache.spark.Aggregator;
import org.apache.spark.InterruptibleIterator;
import org.apache.spark.Partitioner;
import org.apache.spark.ShuffleDependency;
import org.apache.spark.TaskContext;
import org.apache.spark.shuffle.BaseShuffleHandle;
import org.apache.spark.shuffle.ShuffleManager;
import org.apache.spark.shuffle.ShuffleReader;
import org.apache.spark.util.collection.ExternalSorter;
import org.apache.spark.util.collection.SizeTrackingAppendOnlyMap;
import scala.Function2;
import scala.Option;
import scala.Product2;
import scala.collection.Iterator;
import sparkc.shared.Failures;

/** The two sides of a shuffle inside tasks. The engine moves and keeps the bytes between them. */
public final class Shuffles {
  /** A proxy, since its other methods differ among releases. */
  public static final ShuffleManager MANAGER =
      (ShuffleManager)
          Proxy.newProxyInstance(
              ShuffleManager.class.getClassLoader(),
              new Class<?>[] {ShuffleManager.class},
              Shuffles::manage);

  private static final int RECORDS_PER_MEASUREMENT = 32;

  private Shuffles() {}

  @SuppressWarnings("unchecked")
  private static Object manage(Object proxy, Method method, Object[] arguments) {
    if (method.getName().equals("registerShuffle")) {
      return new BaseShuffleHandle<>((int) arguments[0], (ShuffleDependency<?, ?, ?>) arguments[1]);
    }
    if (!method.getName().equals("getReader")
        || arguments.length != 5
        || (int) arguments[2] != (int) arguments[1] + 1) {
      throw Failures.unsupported("A task can only read whole partitions of a shuffle, one by one.");
    }
    var dependency = ((BaseShuffleHandle<Object, Object, Object>) arguments[0]).dependency();
    return (ShuffleReader<Object, Object>)
        () -> read(dependency, (int) arguments[1], (TaskContext) arguments[3]);
  }

  // ---- the map side ----

  /** Adds the value in `next` to that of its key. */
  private static final class Combiner implements Function2<Object, Object, Object> {
    private final Aggregator<Object, Object, Object> aggregator;
    Object next;

    Combiner(Aggregator<Object, Object, Object> aggregator) {
      this.aggregator = aggregator;
    }

    @Override
    public Object apply(Object isKnown, Object combined) {
      return (boolean) isKnown
          ? aggregator.mergeValue().apply(combined, next)
          : aggregator.createCombiner().apply(next);
    }
  }

  private static void scatter(Iterator<?> pairs, Partitioner partitioner, RecordWriter out) {
    while (pairs.hasNext()) {
      Product2<?, ?> pair = (Product2<?, ?>) pairs.next();
      out.add(partitioner.getPartition(pair._1()), pair._1(), pair._2());
    }
  }

  /** A table that is full is sent instead of spilled, since the other side combines again. */
  private static void combine(
      ShuffleDependency<Object, Object, Object> dependency, Iterator<?> pairs, RecordWriter out) {
    Combiner combiner = new Combiner(dependency.aggregator().get());
    long bytesMax = 2 * Environment.bufferBytes();
    while (pairs.hasNext()) {
      var table = new SizeTrackingAppendOnlyMap<Object, Object>();
      for (int n = 1; pairs.hasNext(); n++) {
        Product2<?, ?> pair = (Product2<?, ?>) pairs.next();
        combiner.next = pair._2();
        table.changeValue(pair._1(), combiner);
        if (n % RECORDS_PER_MEASUREMENT == 0 && table.estimateSize() > bytesMax) {
          break;
        }
      }
      scatter(table.iterator(), dependency.partitioner(), out);
    }
  }

  static void write(
      ShuffleDependency<Object, Object, Object> dependency, Iterator<?> pairs, Rows rows) {
    Partitioner partitioner = dependency.partitioner();
    RecordWriter out =
        new RecordWriter(dependency.serializer(), partitioner.numPartitions(), rows::add);
    if (dependency.mapSideCombine()) {
      combine(dependency, pairs, out);
    } else {
      scatter(pairs, partitioner, out);
    }
    out.flush();
  }

  // ---- the reduce side ----

  /** Later releases have one more parameter. */
  @SuppressWarnings("unchecked")
  private static ExternalSorter<Object, Object, Object> sorter(
      ShuffleDependency<?, ?, ?> dependency, TaskContext task) {
    Constructor<?> constructor = ExternalSorter.class.getConstructors()[0];
    Object[] common = {
      task, Option.empty(), Option.empty(), dependency.keyOrdering(), dependency.serializer()
    };
    Object[] arguments = Arrays.copyOf(common, constructor.getParameterCount());
    try {
      for (int i = common.length; i < arguments.length; i++) {
        arguments[i] =
            ExternalSorter.class.getMethod("$lessinit$greater$default$" + (i + 1)).invoke(null);
      }
      return (ExternalSorter<Object, Object, Object>) constructor.newInstance(arguments);
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException("Cannot make Spark's sorter.", error);
    }
  }

  @SuppressWarnings("unchecked")
  private static Iterator<Product2<Object, Object>> read(
      ShuffleDependency<Object, Object, Object> dependency, int part, TaskContext task) {
    var chunks = Task.current().read(Inputs.ofShuffle(dependency.shuffleId()), part);
    Iterator<?> records = new RecordReader(dependency.serializer(), chunks);
    var pairs = (Iterator<Product2<Object, Object>>) new InterruptibleIterator<>(task, records);
    if (dependency.aggregator().isDefined()) {
      var aggregator = dependency.aggregator().get();
      records =
          dependency.mapSideCombine()
              ? aggregator.combineCombinersByKey(pairs, task)
              : aggregator.combineValuesByKey(pairs, task);
      pairs = (Iterator<Product2<Object, Object>>) records;
    }
    if (dependency.keyOrdering().isDefined()) {
      pairs = sorter(dependency, task).insertAllAndUpdateMetrics(pairs);
    }
    return pairs instanceof InterruptibleIterator
        ? pairs
        : new InterruptibleIterator<>(task, pairs);
  }
}
