package sparkc.driver;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkExecutorInfo;
import org.apache.spark.SparkJobInfo;
import org.apache.spark.SparkStageInfo;
import org.apache.spark.SparkStatusTracker;
import org.apache.spark.scheduler.ReplayListenerBus;
import org.apache.spark.scheduler.SparkListenerEvent;
import org.apache.spark.scheduler.SparkListenerInterface;
import org.apache.spark.status.AppStatusStore;
import org.apache.spark.util.JsonProtocol;
import org.apache.spark.util.Utils;
import org.sparkproject.com.google.gson.JsonElement;
import org.sparkproject.com.google.gson.JsonParser;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;
import sparkc.shared.Failures;

/** SparkListeners and the status tracker. They get the lines of the engine's event log. */
public final class Listeners {
  private static final String EVENTS = "spark.sparkc.app.events"; // service/config.c
  private static final int POLL_MS = 100;
  private static final int STOP_TIMEOUT_S = 30; // for a listener that does not return

  public final SparkStatusTracker tracker;
  private final Application application;
  private final Session session; // its own, which no job keeps busy
  private final ReplayListenerBus bus = new ReplayListenerBus();
  private final ReentrantLock delivering = new ReentrantLock();
  private boolean isPolling;
  private volatile boolean hasEnded;

  /** Spark's, on the events up to now. */
  private final class Tracker extends SparkStatusTracker {
    Tracker(SparkContext context, AppStatusStore store) {
      super(context, store);
    }

    private <T> T current(java.util.function.Supplier<T> answer) {
      deliver();
      return answer.get();
    }

    @Override
    public int[] getJobIdsForGroup(String group) {
      return current(() -> super.getJobIdsForGroup(group));
    }

    @Override
    public int[] getJobIdsForTag(String tag) {
      return current(() -> super.getJobIdsForTag(tag));
    }

    @Override
    public int[] getActiveStageIds() {
      return current(super::getActiveStageIds);
    }

    @Override
    public int[] getActiveJobIds() {
      return current(super::getActiveJobIds);
    }

    @Override
    public Option<SparkJobInfo> getJobInfo(int id) {
      return current(() -> super.getJobInfo(id));
    }

    @Override
    public Option<SparkStageInfo> getStageInfo(int id) {
      return current(() -> super.getStageInfo(id));
    }

    @Override
    public SparkExecutorInfo[] getExecutorInfos() {
      return current(super::getExecutorInfos);
    }
  }

  Listeners(Application application, SparkContext context) {
    if (application.isRemote()) {
      throw Failures.unsupported(
          "A remote server sends no events of jobs. Use its web UI, or submit without --remote.");
    }
    this.application = application;
    session = application.connect(null);
    SparkConf conf = new SparkConf(false).set("spark.ui.liveUpdate.period", "0");
    conf.set("spark.appStateStore.asyncTracking.enable", "false");
    AppStatusStore store = AppStatusStore.createLiveStore(conf, Option.empty());
    bus.addListener(store.listener().get());
    tracker = new Tracker(context, store);
  }

  /** Those of spark.extraListeners. */
  static void addConfigured(Application application) {
    String names = application.settings().get("spark.extraListeners");
    if (names != null && !names.isBlank() && !application.isRemote()) {
      Context context = application.context();
      var own =
          Utils.loadExtensions(
              SparkListenerInterface.class, Utils.stringToSeq(names), context.spark.conf());
      CollectionConverters.asJava(own).forEach(context.listeners()::addSinceStart);
    }
  }

  private void post(String line) {
    SparkListenerEvent event;
    try {
      event = JsonProtocol.sparkEventFromJson(line);
    } catch (Exception error) { // Scala's are all unchecked
      if (!(error instanceof ClassNotFoundException)) {
        System.err.println("WARN: Listeners miss an event that Spark cannot read: " + error);
      } else if (line.contains("Dropped") && bus.listeners().size() > 1) {
        System.err.println("WARN: Listeners are too slow, and miss events: " + line);
      }
      return; // else it is one of the engine's own
    }
    bus.postToAll(event);
  }

  /** A listener may ask the tracker, and must not get a later event meanwhile. */
  private void deliver() {
    if (delivering.isHeldByCurrentThread()) {
      return;
    }
    delivering.lock();
    try {
      if (!hasEnded) {
        session.conf().get(EVENTS).lines().forEach(this::post);
      }
    } finally {
      delivering.unlock();
    }
  }

  private void poll() {
    try {
      while (!hasEnded) {
        Thread.sleep(POLL_MS);
        deliver();
      }
    } catch (Exception error) {
      if (!application.isStopped()) {
        System.err.println("WARN: Listeners get no more events: " + error);
      }
    }
  }

  /** It gets the events from now on. */
  public void add(SparkListenerInterface listener) {
    deliver();
    addSinceStart(listener);
  }

  private void addSinceStart(SparkListenerInterface listener) {
    bus.addListener(listener);
    synchronized (this) {
      if (!isPolling) {
        Application.startThread("spark-listener-group-shared", this::poll);
      }
      isPolling = true;
    }
  }

  /** It gets the events up to now. */
  public void remove(SparkListenerInterface listener) {
    deliver();
    bus.removeListener(listener);
  }

  public List<String> executorIds() {
    List<String> ids = new ArrayList<>();
    String all = application.ask("spark.sparkc.app.executors");
    for (JsonElement each : JsonParser.parseString(all).getAsJsonArray()) {
      ids.add(each.getAsJsonObject().get("id").getAsString());
    }
    ids.remove("driver");
    return ids;
  }

  private void finish() {
    try {
      deliver();
    } finally {
      hasEnded = true;
      bus.postToAll(
          JsonProtocol.sparkEventFromJson(
              "{\"Event\":\"SparkListenerApplicationEnd\",\"Timestamp\":"
                  + System.currentTimeMillis()
                  + "}"));
    }
  }

  /** Delivers the last events, while the server still runs. */
  void stop() {
    if (!isPolling || hasEnded || delivering.isHeldByCurrentThread()) {
      hasEnded = true;
      return;
    }
    try {
      Application.startThread("sparkc-last-events", this::finish)
          .join(TimeUnit.SECONDS.toMillis(STOP_TIMEOUT_S));
    } catch (InterruptedException error) {
      Thread.currentThread().interrupt();
    }
  }
}
