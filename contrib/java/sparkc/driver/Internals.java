package sparkc.driver;

import java.lang.ref.WeakReference;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.connect.proto.Plan;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.encoders.AgnosticEncoders;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.connect.Dataset;
import org.apache.spark.sql.execution.QueryExecution;
import org.apache.spark.sql.internal.SQLConf;
import org.apache.spark.sql.util.QueryExecutionListener;
import org.apache.spark.util.Utils;
import scala.jdk.javaapi.CollectionConverters;
import sparkc.catalyst.Analyzed;
import sparkc.connector.Scope;
import sparkc.shared.Failures;
import sparkc.shared.Members;

/**
 * What programs use of a classic session's internals. Their objects are blank, and SessionGrafts
 * sends their methods here. Any thread.
 */
public final class Internals {
  private static final Map<Object, WeakReference<Internals>> OWNERS =
      Collections.synchronizedMap(new WeakHashMap<>());
  private static final Map<QueryExecution, Query> QUERIES =
      Collections.synchronizedMap(new WeakHashMap<>());

  /** An action consists of others, and a listener may run one. */
  private static final ThreadLocal<Boolean> IS_IN_ACTION = ThreadLocal.withInitial(() -> false);

  private static final class Query {
    final Session session;
    final Plan plan;
    LogicalPlan analyzed;

    Query(Session session, Plan plan) {
      this.session = session;
      this.plan = plan;
    }
  }

  public final List<QueryExecutionListener> listeners = new CopyOnWriteArrayList<>();
  public final Session session;
  private final Map<Class<?>, Object> parts = new ConcurrentHashMap<>();

  /** It has the settings of now, and changes the session's. */
  @SuppressWarnings("serial")
  private static final class Settings extends SQLConf {
    private final transient Session session;

    Settings(Session session, Map<String, String> values) {
      this.session = session;
      settings().putAll(values);
    }

    @Override
    public void setConfWithCheck(String key, String value) {
      session.conf().set(key, value);
      super.setConfWithCheck(key, value);
    }

    @Override
    public void unsetConf(String key) {
      session.conf().unset(key);
      super.unsetConf(key);
    }
  }

  Internals(Session session) {
    this.session = session;
  }

  public static Internals of(Object blank) {
    return OWNERS.get(blank).get();
  }

  /** The session's blank object of this class. */
  public <T> T part(Class<T> type) {
    T blank = type.cast(parts.computeIfAbsent(type, key -> Members.blank(type)));
    OWNERS.putIfAbsent(blank, new WeakReference<>(this));
    return blank;
  }

  public Object conf() {
    return Scope.guest() == session
        ? Scope.current().conf()
        : confOf(CollectionConverters.asJava(session.conf().getAll()));
  }

  /** The result is an SQLConf. That type would load its class with this one. */
  public Object confOf(Map<String, String> values) {
    return new Settings(session, values);
  }

  /** As in Spark, it has the session's settings under their own names. */
  public Configuration newHadoopConf(Map<String, String> options) {
    Configuration conf = new Configuration(session.sparkContext().hadoopConfiguration());
    CollectionConverters.asJava(session.conf().getAll()).forEach(conf::set);
    options.forEach(
        (key, value) -> {
          if (value != null && !key.equals("path") && !key.equals("paths")) {
            conf.set(key, value);
          }
        });
    return conf;
  }

  // ---- queries ----

  /** Those of spark.sql.queryExecutionListeners. */
  void addConfigured(Map<String, String> settings) {
    String names = settings.get("spark.sql.queryExecutionListeners");
    if (names != null) {
      var own =
          Utils.loadExtensions(
              QueryExecutionListener.class,
              Utils.stringToSeq(names),
              session.sparkContext().conf());
      listeners.addAll(CollectionConverters.asJava(own));
    }
  }

  public QueryExecution execution(Plan plan) {
    QueryExecution execution = Members.blank(QueryExecution.class);
    QUERIES.put(execution, new Query(session, plan));
    return execution;
  }

  public static Dataset<Row> rowsOf(QueryExecution execution) {
    Query query = QUERIES.get(execution);
    return new Dataset<>(query.session, query.plan, AgnosticEncoders.UnboundRowEncoder$.MODULE$);
  }

  public static LogicalPlan analyzed(QueryExecution execution) {
    Query query = QUERIES.get(execution);
    if (!query.plan.hasRoot()) {
      throw Failures.unsupported("The QueryExecution of a command has no plan.");
    }
    synchronized (query) {
      return query.analyzed =
          query.analyzed == null ? Analyzed.of(rowsOf(execution)) : query.analyzed;
    }
  }

  public static String explain(QueryExecution execution, String mode) {
    Query query = QUERIES.get(execution);
    return query.plan.hasRoot()
        ? query.session.explain(query.plan, mode)
        : query.plan.getCommand().getCommandTypeCase().name();
  }

  private void tell(Consumer<QueryExecutionListener> event) {
    for (QueryExecutionListener listener : listeners) {
      try {
        event.accept(listener);
      } catch (Exception error) { // as in Spark, the action does not fail
        System.err.println("WARN: The listener " + listener + " has failed: " + error);
      }
    }
  }

  /** The outermost method of the API on the stack, as Spark names its action. */
  private static String nameOfAction() {
    String name =
        StackWalker.getInstance()
            .walk(
                frames ->
                    frames
                        .filter(frame -> frame.getClassName().endsWith(".Dataset"))
                        .map(StackWalker.StackFrame::getMethodName)
                        .reduce("collect", (inner, outer) -> outer));
    return List.of("show", "first", "take").contains(name) ? "head" : name;
  }

  /** Runs an action, and then tells the listeners of it on this thread. */
  public <T> T observe(Plan plan, Supplier<T> action) {
    if (listeners.isEmpty() || IS_IN_ACTION.get()) {
      return action.get();
    }
    String name = plan.hasCommand() ? "command" : nameOfAction();
    QueryExecution execution = execution(plan);
    long startNs = System.nanoTime();
    IS_IN_ACTION.set(true);
    try {
      T result = action.get();
      long durationNs = System.nanoTime() - startNs;
      tell(listener -> listener.onSuccess(name, execution, durationNs));
      return result;
    } catch (Exception error) { // Scala's are all unchecked
      tell(listener -> listener.onFailure(name, execution, error));
      throw error;
    } finally {
      IS_IN_ACTION.set(false);
    }
  }
}
