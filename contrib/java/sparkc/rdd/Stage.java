package sparkc.rdd;

import java.io.IOException;
import java.io.Serializable;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import org.apache.spark.Partition;
import org.apache.spark.rdd.RDD;
import org.sparkproject.org.apache.arrow.vector.BigIntVector;
import org.sparkproject.org.apache.arrow.vector.FieldVector;
import org.sparkproject.org.apache.arrow.vector.IntVector;
import org.sparkproject.org.apache.arrow.vector.VarBinaryVector;
import sparkc.worker.Job;
import sparkc.worker.Work;

/**
 * The function that the engine calls for the tasks of a stage. Its input has the columns of INPUT,
 * ordered by them. One call may run several tasks.
 *
 * @param code a Code, which each task deserializes for itself
 * @param specs each has the Specs of some adjacent tasks, after their number and their offsets
 * @param firstTasks of each of `specs`
 * @param stores the Store of each persisted RDD, by their IDs
 * @param tally counts each task's accumulators once; 0: the engine alone does
 */
record Stage(
    Parcel code,
    Parcel[] specs,
    int[] firstTasks,
    HashMap<Integer, Integer> stores,
    int lastStore,
    long tally,
    boolean isLocal,
    Environment.Settings settings)
    implements Work {
  static final List<String> INPUT = List.of("task", "input", "part", "seq", "data");

  /** As a sink: the engine keeps the partition. */
  static final String STORE = "store";

  /** `sink` is a ShuffleDependency, the function of an action, an encoder, or STORE. */
  record Code(RDD<Object> rdd, Object sink) implements Serializable {}

  /** `inputs` are the sorted keys of the partitions that the engine sends to the task. */
  record Spec(Partition partition, int partitions, long[] inputs) implements Serializable {}

  /** The rows of a call, one by one. */
  static final class Cursor {
    private final Job job;
    private List<FieldVector> columns;
    private int row;
    private int rows;

    Cursor(Job job) {
      this.job = job;
    }

    boolean hasRow() {
      if (row == rows && job.input.next()) {
        columns = job.input.column(0).getChildrenFromFields();
        row = 0;
        rows = job.input.rows();
      }
      return row < rows;
    }

    void advance() {
      row++;
    }

    int task() {
      return ((IntVector) columns.get(0)).get(row);
    }

    int input() {
      return ((IntVector) columns.get(1)).get(row);
    }

    int part() {
      return ((IntVector) columns.get(2)).get(row);
    }

    long seq() {
      return ((BigIntVector) columns.get(3)).get(row);
    }

    boolean isEmpty() {
      return ((VarBinaryVector) columns.get(4)).getValueLength(row) == 0;
    }

    byte[] data() {
      return ((VarBinaryVector) columns.get(4)).get(row);
    }
  }

  Spec spec(Job job, int task) throws IOException {
    int found = Arrays.binarySearch(firstTasks, task);
    int group = found >= 0 ? found : -found - 2;
    try (var in = new java.io.DataInputStream(specs[group].open(job))) {
      int count = in.readInt();
      int own = task - firstTasks[group];
      in.skipNBytes((long) own * Integer.BYTES);
      in.skipNBytes(in.readInt() + (long) (count - own - 1) * Integer.BYTES);
      return (Spec) sparkc.shared.Loader.read(in, job.loader);
    }
  }

  @Override
  public void run(Job job) throws Throwable {
    Environment.use(settings);
    Blocks.retain(stores.values(), lastStore);
    for (Cursor rows = new Cursor(job); rows.hasRow(); ) {
      try (Task task = new Task(job, this, rows.task())) {
        task.receive(rows);
        task.run();
      }
    }
  }
}
