package sparkc.rdd;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.spark.Dependency;
import org.apache.spark.NarrowDependency;
import org.apache.spark.Partition;
import org.apache.spark.TaskContext;
import org.apache.spark.connect.proto.Plan;
import org.apache.spark.connect.proto.Relation;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.Encoder;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoder;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoders;
import org.apache.spark.sql.connect.Dataset;
import org.sparkproject.org.apache.arrow.vector.BigIntVector;
import scala.collection.Iterator;
import scala.collection.immutable.List$;
import scala.jdk.javaapi.CollectionConverters;
import scala.runtime.BoxedUnit;
import sparkc.driver.Session;
import sparkc.worker.Job;
import sparkc.worker.Work;

/** From Datasets to RDDs and back. The rows stay on the executors. */
public final class Datasets {
  private static final int PARTITIONS_MAX = 1024; // of a Dataset that has not been repartitioned
  private static final int ROW_NUMBER_BITS = 33; // of a row's ID, below those of its partition

  /** The top of a plan, if the partitions of a repartitioning reach it and cannot be fewer. */
  private static final Pattern REPARTITIONED =
      Pattern.compile(
          "== Parsed Logical Plan ==\n"
              + "(?:[ +-]*(?:(?:Project|Filter|Generate|MapIn\\w+).*|Sort .*, false)\n)*+"
              + "[ +-]*Repartition (?!range|coalesce).*, (\\d+)\n");

  private static final Map<Dataset<?>, RDD<?>> RDDS =
      Collections.synchronizedMap(new WeakHashMap<>());

  private Datasets() {}

  private record Part(int index) implements Partition {}

  /** Makes a row of each batch, whose columns are the IDs of its rows and those rows. */
  private record Pack() implements Work {
    @Override
    public void run(Job job) {
      Rows rows = new Rows(job.output, 0);
      while (job.input.next()) {
        long id = ((BigIntVector) job.input.column(0).getChildrenFromFields().get(0)).get(0);
        byte[] batch = job.input.bytes();
        rows.put((int) (id >> ROW_NUMBER_BITS), id, batch, 0, batch.length);
      }
    }
  }

  /** The engine keeps its rows from their first use on, so all jobs see the same partitions. */
  @SuppressWarnings("serial") // its encoder is serializable
  static final class OfDataset<T> extends RDD<T> {
    private static final long serialVersionUID = 1;

    private final AgnosticEncoder<T> encoder;
    private final transient Session session;
    private final transient Plan plan;
    private transient int[] starts; // for each partition, the first of the engine's that it has
    private transient Kept batches;
    private transient Kept placed;

    OfDataset(Session session, Plan plan, AgnosticEncoder<T> encoder) {
      super(session.sparkContext(), List$.MODULE$.<Dependency<?>>empty(), encoder.clsTag());
      this.session = session;
      this.plan = plan;
      this.encoder = encoder;
    }

    private Kept batches(boolean isDeferred) {
      if (batches == null) {
        Scheduler scheduler = session.application().context().jobs.scheduler;
        Relation rows = Plans.select(plan.getRoot(), "`physical row id`()", "struct(*)");
        var how = new Scheduler.Keeping(!scheduler.isLocal, !isDeferred, false);
        batches = scheduler.checkpoint(session, Plans.apply(rows, new Pack(), Plans.ROWS), how);
      }
      return batches;
    }

    private int[] findStarts() {
      Matcher stated = REPARTITIONED.matcher(session.explain(plan, "extended"));
      if (stated.lookingAt()) {
        return IntStream.range(0, Integer.parseInt(stated.group(1))).toArray();
      }
      Relation parts = Plans.distinct(Plans.select(batches(false).relation(), "part"));
      List<Integer> found = new ArrayList<>();
      try (Results rows = new Results(session, parts)) {
        while (rows.next()) {
          found.add(rows.part());
        }
      }
      Collections.sort(found);
      int each = (found.size() + PARTITIONS_MAX - 1) / PARTITIONS_MAX;
      return found.isEmpty()
          ? new int[] {0}
          : IntStream.range(0, found.size()).filter(i -> i % each == 0).map(found::get).toArray();
    }

    /** SQL for the last of the starts from `low` to below `high` that is not above `part`. */
    private String position(int low, int high) {
      if (starts[high - 1] - starts[low] == high - 1 - low) {
        return "greatest(least(part - "
            + (starts[low] - low)
            + ", "
            + (high - 1)
            + "), "
            + low
            + ")";
      }
      int middle = (low + high) / 2;
      return "if(part < "
          + starts[middle]
          + ", "
          + position(low, middle)
          + ", "
          + position(middle, high)
          + ")";
    }

    /** A repair may give the engine's partitions other numbers, and each must have a place. */
    synchronized Kept kept(boolean isDeferred) {
      if (placed == null) {
        Kept own = batches(isDeferred);
        String part = position(0, getPartitions().length) + " AS part";
        Relation rows = Plans.select(own.relation(), part, "source", "seq", "data");
        placed = new Kept(rows, own.release(), 1, false, 0, null);
      }
      return placed;
    }

    @Override
    public synchronized Partition[] getPartitions() {
      starts = starts == null ? findStarts() : starts;
      return IntStream.range(0, starts.length).mapToObj(Part::new).toArray(Partition[]::new);
    }

    @Override
    @SuppressWarnings("unchecked")
    public Iterator<T> compute(Partition part, TaskContext context) {
      Task task = Task.current();
      var chunks = task.read(Inputs.ofDataset(id()), part.index());
      Iterator<T> objects = (Iterator<T>) task.job.decode(chunks, encoder, context);
      return new org.apache.spark.InterruptibleIterator<>(context, objects);
    }
  }

  public static RDD<?> toRdd(Dataset<?> dataset) {
    RDD<?> rdd = RDDS.get(dataset);
    if (rdd != null) {
      return rdd;
    }
    Session session = Session.of(dataset.sparkSession());
    Jobs.check(session.application());
    AgnosticEncoder<?> encoder = AgnosticEncoders.agnosticEncoderFor(dataset.encoder());
    int cores = session.sparkContext().defaultParallelism(); // Spark divides local rows among them
    Plan plan = (dataset.isLocal() ? dataset.coalesce(cores) : dataset).plan();
    return RDDS.computeIfAbsent(dataset, key -> new OfDataset<>(session, plan, encoder));
  }

  /** Can a task compute any of its partitions without rows from the engine? */
  public static boolean isSelfContained(RDD<?> last) {
    Set<RDD<?>> seen = new HashSet<>();
    for (Deque<RDD<?>> pending = new ArrayDeque<>(List.of(last)); !pending.isEmpty(); ) {
      RDD<?> rdd = pending.pop();
      if (rdd instanceof OfDataset || rdd.context().persistentRdds().contains(rdd.id())) {
        return false;
      }
      for (Dependency<?> parent : CollectionConverters.asJava(rdd.dependencies())) {
        if (!(parent instanceof NarrowDependency)) {
          return false;
        } else if (seen.add(parent.rdd())) {
          pending.push(parent.rdd());
        }
      }
    }
    return true;
  }

  /** Computes the RDD. The engine keeps its rows while the result is reachable. */
  public static Relation keep(Session session, RDD<?> rdd, Encoder<?> encoder) {
    Scheduler scheduler = session.application().context().jobs.scheduler;
    var how = new Scheduler.Keeping(!scheduler.isLocal, true, false);
    return scheduler
        .checkpoint(session, fromRdd(session, rdd, encoder).plan().getRoot(), how)
        .relation();
  }

  /** It runs no function of the program. */
  public static Dataset<?> fromRdd(Session session, RDD<?> rdd, Encoder<?> given) {
    Jobs.check(session.application());
    if (rdd.getNumPartitions() == 0) {
      return session.emptyDataset(given);
    }
    AgnosticEncoder<?> encoder = AgnosticEncoders.agnosticEncoderFor(given);
    Scheduler scheduler = session.application().context().jobs.scheduler;
    return scheduler.run(
        new Walk.Step(rdd, null, encoder, null, true),
        Jobs.all(rdd),
        Plans.type(encoder.dataType().json()),
        () -> {},
        query -> {
          if (query.needs() != null) { // a view or a stream may outlast the Dataset
            session.application().pinned.add(query.needs());
          }
          return session.newDataset(
              encoder,
              builder -> {
                builder.mergeFrom(query.relation());
                return BoxedUnit.UNIT;
              });
        });
  }
}
