package sparkc.rdd;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import org.apache.spark.SparkException;
import org.apache.spark.SparkThrowable;
import org.apache.spark.TaskContext;
import org.apache.spark.connect.proto.Relation;
import org.apache.spark.rdd.RDD;
import org.apache.spark.scheduler.JobListener;
import org.apache.spark.scheduler.JobWaiter;
import org.apache.spark.storage.RDDInfo;
import scala.Function1;
import scala.Function2;
import scala.Option;
import scala.collection.Iterator;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;
import scala.runtime.BoxedUnit;
import sparkc.driver.Application;
import sparkc.driver.JobLabels;
import sparkc.driver.Session;
import sparkc.shared.Failures;

/** The actions of an application's RDDs, and their cancellation. Any thread. */
public final class Jobs {
  private static final int CANCEL_RETRY_MS = 100;
  private static final int CANCEL_RETRIES_MAX = 600;

  final Scheduler scheduler;
  private final Application application;
  private final AtomicInteger ids = new AtomicInteger();
  private final Map<Integer, Job> running = new ConcurrentHashMap<>();
  private final Set<String> cancelledGroups = ConcurrentHashMap.newKeySet();

  public Jobs(Application application) {
    this.application = application;
    scheduler = new Scheduler(application);
  }

  private record OfObjects(Function1<Iterator<Object>, Object> function)
      implements Function2<TaskContext, Iterator<Object>, Object>, java.io.Serializable {
    @Override
    public Object apply(TaskContext task, Iterator<Object> objects) {
      return function.apply(objects);
    }
  }

  private static final class Waiter extends JobWaiter<Object> {
    final Job job;

    Waiter(Job job, Function2<Object, Object, BoxedUnit> handler) {
      super(null, job.id, job.parts.length, handler);
      this.job = job;
    }
  }

  /** It is made on the program's thread, whose labels it has. */
  private final class Job {
    final int id = ids.getAndIncrement();
    final String tag = "sparkc:job-" + id;
    final String group = application.labels.get().getProperty(JobLabels.GROUP);
    final Set<String> tags = application.labels.tags();
    final CountDownLatch end = new CountDownLatch(1);
    final RDD<?> rdd;
    final int[] parts;
    final String site;
    volatile boolean isCancelled;

    Job(RDD<?> rdd, int[] parts) {
      check(application);
      this.rdd = rdd;
      this.parts = parts;
      site = rdd.context().getCallSite().shortForm();
      for (int part : parts) {
        if (part < 0 || part >= rdd.getNumPartitions()) {
          throw new IllegalArgumentException(
              "Attempting to access a non-existent partition: "
                  + part
                  + ". Total number of partitions: "
                  + rdd.getNumPartitions());
        }
      }
      running.put(id, this);
      isCancelled = group != null && cancelledGroups.contains(group);
    }

    void checkCancelled() {
      if (isCancelled) {
        throw Failures.unchecked(new SparkException("Job " + id + " cancelled"));
      }
    }

    /** An interruption is lost if it arrives between two stages. */
    void cancel() {
      isCancelled = true;
      Application.startThread(
          "sparkc-cancel",
          () -> {
            try {
              for (int i = 0; i < CANCEL_RETRIES_MAX && !application.isStopped(); i++) {
                application.session().interruptTag(tag);
                if (end.await(CANCEL_RETRY_MS, TimeUnit.MILLISECONDS)) {
                  return;
                }
              }
            } catch (Exception stopped) {
              // so has the job
            }
          });
    }

    private Void collect(Relation relation, boolean[] isDone, ObjIntConsumer<Object> handler) {
      var serializer = Environment.get().serializer();
      try (Results rows = new Results(application.session(), relation)) {
        List<byte[]> chunks = new ArrayList<>();
        while (rows.next()) {
          int task = rows.part();
          byte[] data = rows.data();
          if (data.length > 0) {
            chunks.add(data);
            continue;
          }
          if (!isDone[task]) {
            handler.accept(new RecordReader(serializer, chunks.iterator()).next(), task);
          }
          isDone[task] = true;
          chunks.clear();
        }
      }
      for (boolean done : isDone) {
        if (!done) {
          throw new IllegalStateException("[INTERNAL_ERROR] A task of " + site + " has no result.");
        }
      }
      return null;
    }

    /** `sink` null: the partitions are only stored. */
    void run(Object sink, ObjIntConsumer<Object> handler) {
      Session session = application.session();
      List<String> own = List.of(tag, JobLabels.siteTag(site));
      own.forEach(session::addTag);
      try {
        if (sink == null) {
          Store store = scheduler.storeOf(rdd);
          Walk.Step all = new Walk.Step(rdd, Walk.all(rdd), Stage.STORE, store, false);
          scheduler.prepare(List.of(all), this::checkCancelled);
        } else if (parts.length > 0) {
          boolean[] isDone = new boolean[parts.length];
          scheduler.run(
              new Walk.Step(rdd, null, sink, null, false),
              parts,
              Plans.ROWS,
              this::checkCancelled,
              query -> collect(query.relation(), isDone, handler));
        }
      } catch (Exception error) { // Scala's are all unchecked
        checkCancelled();
        throw Failures.unchecked(asInSpark(error));
      } finally {
        own.forEach(session::removeTag);
        running.remove(id);
        end.countDown();
      }
    }

    void start(Object sink, JobListener listener) {
      Application.startThread(
          "sparkc-job-" + id,
          () -> {
            try {
              run(sink, (result, task) -> listener.taskSucceeded(task, result));
            } catch (Throwable error) {
              listener.jobFailed(error instanceof Exception own ? own : new Exception(error));
            }
          });
    }
  }

  static void check(Application application) {
    if (application.isRemote()) {
      throw Failures.unsupported(
          "RDDs do not run on a remote server. Use Datasets, or submit without --remote.");
    }
  }

  private static Exception asInSpark(Exception error) {
    if (error instanceof SparkThrowable typed
        && "FAILED_EXECUTE_UDF".equals(typed.getCondition())) {
      Map<String, String> parts = typed.getMessageParameters();
      String text = "A task failed on " + parts.get("host") + ": " + parts.get("reason");
      return new SparkException("Job aborted due to stage failure: " + text, error.getCause());
    }
    return error;
  }

  private static int[] asArray(Seq<Object> parts) {
    return CollectionConverters.asJava(parts).stream().mapToInt(part -> (int) part).toArray();
  }

  static int[] all(RDD<?> rdd) {
    return java.util.stream.IntStream.range(0, rdd.getNumPartitions()).toArray();
  }

  // ---- running ----

  public void run(
      RDD<?> rdd,
      Object function,
      Seq<Object> parts,
      Function2<Object, Object, BoxedUnit> handler) {
    new Job(rdd, asArray(parts)).run(function, (result, task) -> handler.apply(task, result));
  }

  public JobWaiter<Object> submit(
      RDD<?> rdd,
      Function1<Iterator<Object>, Object> function,
      Seq<Object> parts,
      Function2<Object, Object, BoxedUnit> handler) {
    Waiter waiter = new Waiter(new Job(rdd, asArray(parts)), handler);
    waiter.job.start(new OfObjects(function), waiter);
    return waiter;
  }

  public void submitAll(RDD<?> rdd, Object function, JobListener listener) {
    new Job(rdd, all(rdd)).start(function, listener);
  }

  // ---- caches ----

  /** Makes the engine keep all partitions of a persisted RDD. */
  public void store(RDD<?> rdd) {
    new Job(rdd, new int[0]).run(null, null);
  }

  public void unpersist(Option<RDD<?>> rdd) {
    if (rdd.isDefined()) {
      scheduler.unpersist(rdd.get());
    }
  }

  /** Those that have a cached partition. Only bytes in this JVM's heap are counted. */
  public RDDInfo[] describe(Iterable<RDD<?>> rdds) {
    Collection<RDDInfo> all = new ArrayList<>();
    for (RDD<?> rdd : rdds) {
      RDDInfo info = RDDInfo.fromRdd(rdd);
      Store store = scheduler.storeOf(rdd);
      for (int part = 0; part < info.numPartitions(); part++) {
        long bytes = Blocks.bytesOf(new Blocks.Key(store.id, part, 0));
        if (bytes >= 0 || scheduler.find(store, part) != null) {
          info.numCachedPartitions_$eq(info.numCachedPartitions() + 1);
          info.memSize_$eq(info.memSize() + Math.max(bytes, 0));
        }
      }
      if (info.numCachedPartitions() > 0) {
        all.add(info);
      }
    }
    return all.toArray(RDDInfo[]::new);
  }

  /** When the application has stopped. */
  public void clear() {
    Blocks.remove(key -> true);
  }

  // ---- cancelling ----

  private void cancel(Predicate<Job> isChosen) {
    running.values().stream().filter(isChosen).forEach(Job::cancel);
  }

  public static void cancel(JobWaiter<?> waiter) {
    ((Waiter) waiter).job.cancel();
  }

  public void cancel(int id) {
    cancel(job -> job.id == id);
  }

  public void cancelGroup(String group, boolean alsoLater) {
    if (alsoLater) {
      cancelledGroups.add(group);
    }
    cancel(job -> group.equals(job.group));
    application.allSessions().forEach(session -> session.interruptTag(JobLabels.groupTag(group)));
  }

  public void cancelTag(String tag) {
    cancel(job -> job.tags.contains(tag));
    application.allSessions().forEach(session -> session.interruptTag(tag));
  }

  public void cancelAll() {
    cancel(job -> true);
    application.allSessions().forEach(Session::interruptAll);
  }
}
