package sparkc.rdd;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.spark.ShuffleDependency;
import org.apache.spark.TaskContext;
import org.apache.spark.memory.TaskMemoryManager;
import org.apache.spark.serializer.Serializer;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoder;
import org.apache.spark.storage.StorageLevel;
import scala.Function0;
import scala.Function2;
import scala.collection.Iterator;
import scala.reflect.ClassTag;
import sparkc.shared.Failures;
import sparkc.shared.Loader;
import sparkc.shared.Members;
import sparkc.worker.Attempt;
import sparkc.worker.Job;

/** One partition of a stage, in the JVM of an executor. */
public final class Task implements AutoCloseable {
  private static final InheritableThreadLocal<Task> CURRENT = new InheritableThreadLocal<>();

  final Job job;
  private final Stage stage;
  private final int index;
  private final Stage.Spec spec;
  private final Inputs inputs = new Inputs();
  private final Serializer serializer = Environment.get().serializer();
  private final long token = ThreadLocalRandom.current().nextLong();
  private final Map<Long, Long> tokens = new HashMap<>(); // of the persisted inputs, by their keys
  private final Map<Long, Blocks.Block> found = new HashMap<>(); // those that the heap has too
  private final List<Blocks.Block> pins = new ArrayList<>();

  Task(Job job, Stage stage, int index) throws IOException {
    this.job = job;
    this.stage = stage;
    this.index = index;
    spec = stage.spec(job, index);
  }

  public static Task current() {
    Task task = CURRENT.get();
    if (task == null) {
      throw Failures.unsupported("Only a task can read a partition of an RDD. Use an action.");
    }
    return task;
  }

  /** In local mode all sessions have the application's classes. */
  private Blocks.Key blockOf(int rdd, int part) {
    return new Blocks.Key(stage.stores().get(rdd), part, stage.isLocal() ? 0 : job.loader.number);
  }

  // ---- inputs ----

  private void begin(long key, Stage.Cursor row) {
    long own = ByteBuffer.wrap(row.data()).order(ByteOrder.LITTLE_ENDIAN).getLong();
    Blocks.Block block = Blocks.pin(blockOf(Inputs.persistedOf(row.input()), row.part()), pins);
    tokens.put(key, own);
    if (block != null && block.token == own) {
      found.put(key, block);
    }
  }

  /** Takes the rows of this task. */
  void receive(Stage.Cursor rows) throws IOException {
    Set<Long> whole = new HashSet<>();
    for (; rows.hasRow() && rows.task() == index; rows.advance()) {
      if (rows.input() == Inputs.MARKER) {
        continue;
      }
      long key = Inputs.key(rows.input(), rows.part());
      if (rows.isEmpty()) {
        whole.add(key);
      } else if (Inputs.persistedOf(rows.input()) >= 0 && rows.seq() == 0) {
        begin(key, rows);
      } else if (!found.containsKey(key)) {
        inputs.add(key, rows.data());
      }
    }
    for (long key : spec.inputs()) {
      int rdd = Inputs.persistedOf((int) (key >> Integer.SIZE));
      if (rdd >= 0 && !(tokens.containsKey(key) && whole.contains(key))) {
        throw new IllegalStateException(
            "[INTERNAL_ERROR] Partition " + (int) key + " of RDD " + rdd + " is incomplete.");
      }
    }
  }

  java.util.Iterator<byte[]> read(int input, int part) {
    if (Arrays.binarySearch(spec.inputs(), Inputs.key(input, part)) < 0) {
      throw Failures.unsupported(
          "An RDD reads partition "
              + part
              + " of a parent, which its dependency does not name. Correct its getParents.");
    }
    return inputs.read(Inputs.key(input, part));
  }

  /** A partition of a persisted RDD: from the heap, from the engine, or computed. */
  public Iterator<Object> persisted(
      int rdd,
      int part,
      StorageLevel level,
      ClassTag<Object> tag,
      Function0<Iterator<Object>> compute) {
    long key = Inputs.key(Inputs.ofPersisted(rdd), part);
    if (found.containsKey(key)) {
      return found.get(key).iterator();
    }
    boolean isSent = tokens.containsKey(key);
    java.util.function.Supplier<Iterator<Object>> source =
        isSent ? () -> new RecordReader(serializer, inputs.read(key)) : compute::apply;
    if (!level.useMemory() || !level.deserialized() || !stage.stores().containsKey(rdd)) {
      return source.get();
    }
    return Blocks.get(
        blockOf(rdd, part), isSent ? tokens.get(key) : token, isSent, tag, source, pins);
  }

  // ---- outputs ----

  private void store(Iterator<Object> objects, int part) {
    Rows rows = new Rows(job.output, 0);
    RecordWriter out = new RecordWriter(serializer, 1, (bytes, only) -> rows.add(bytes, part));
    Bytes first = new Bytes();
    first.putLong(token);
    rows.add(first, part);
    while (objects.hasNext()) {
      out.add(0, objects.next());
    }
    out.flush();
    rows.end(part);
  }

  private void answer(Object result) {
    Rows rows = new Rows(job.output, 0);
    RecordWriter out = new RecordWriter(serializer, 1, (bytes, only) -> rows.add(bytes, index));
    out.add(0, result);
    out.flush();
    rows.end(index);
  }

  @SuppressWarnings("unchecked")
  private void compute(TaskContext context) throws IOException {
    Stage.Code code;
    try (InputStream in = stage.code().open(job)) {
      code = (Stage.Code) Loader.read(in, job.loader); // its accumulators register with the task
    }
    int part = spec.partition().index();
    Iterator<Object> objects = code.rdd().iterator(spec.partition(), context);
    if (code.sink() instanceof ShuffleDependency<?, ?, ?> shuffle) {
      Rows rows = new Rows(job.output, part);
      Shuffles.write((ShuffleDependency<Object, Object, Object>) shuffle, objects, rows);
    } else if (code.sink() instanceof AgnosticEncoder<?> encoder) {
      job.addAll(encoder, objects);
    } else if (Stage.STORE.equals(code.sink())) {
      store(objects, part);
    } else {
      answer(((Function2<TaskContext, Object, Object>) code.sink()).apply(context, objects));
    }
  }

  void run() throws Throwable {
    Attempt attempt = new Attempt(job, spec.partition().index(), spec.partitions(), stage.tally());
    var memory =
        new TaskMemoryManager(Environment.get().memoryManager(), attempt.context.taskAttemptId());
    Members.set(attempt.context, "taskMemoryManager", memory);
    CURRENT.set(this);
    try {
      attempt.run(() -> compute(attempt.context));
    } finally {
      CURRENT.remove();
      memory.cleanUpAllAllocatedMemory();
    }
  }

  @Override
  public void close() throws IOException {
    Blocks.release(pins);
    inputs.close();
  }
}
