package sparkc.connector;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.sql.internal.SQLConf;
import sparkc.driver.Session;
import sparkc.rdd.Environment;
import sparkc.shared.Logs;
import sparkc.worker.Fields;

/**
 * A connector's context (roles/common/plan/sources/connector.h), while a thread and those that it
 * starts run one of its calls or tasks.
 */
public final class Scope implements AutoCloseable {
  private static final InheritableThreadLocal<Scope> CURRENT = new InheritableThreadLocal<>();

  /** The guest of a call; null in a task. */
  public final Session session;

  private final Map<String, String> settings;
  private final Scope outer = CURRENT.get();
  private SQLConf conf;
  private volatile boolean isOpen = true;

  /** `own` are the settings of a session. */
  Scope(Fields context, Map<String, String> own, Session session) {
    this.session = session;
    settings = applicationSettings(context);
    Environment.useUnlessKnown(settings);
    if (!isOfJar()) {
      Logs.quieten(settings.getOrDefault("spark.log.level", "WARN"));
    }
    settings.putAll(own);
    CURRENT.set(this);
  }

  public static Scope ofTask(Fields context) {
    return new Scope(context, settingsIn(context, "session"), null);
  }

  static Map<String, String> applicationSettings(Fields context) {
    return settingsIn(context, "application");
  }

  static Map<String, String> settingsIn(Fields record, String key) {
    return pairsIn(record.records(key).get(0));
  }

  static Map<String, String> pairsIn(Fields pairs) {
    List<String> keys = pairs.texts("option");
    List<String> values = pairs.texts("value");
    Map<String, String> settings = new HashMap<>();
    for (int i = 0; i < keys.size(); i++) {
      settings.putIfAbsent(keys.get(i), values.get(i));
    }
    return settings;
  }

  /** Null outside a connector. */
  public static Scope current() {
    Scope scope = CURRENT.get();
    return scope != null && scope.isOpen ? scope : null;
  }

  /** Null outside a call. The statement that waits for the call holds its own session. */
  public static Session guest() {
    Scope scope = current();
    return scope == null ? null : scope.session;
  }

  /** Is the program in Java or Scala? */
  public boolean isOfJar() {
    return settings.containsKey("spark.sparkc.mainClass");
  }

  Map<String, String> settings() {
    return settings;
  }

  /** Those whose keys go on after `parent` and a dot, without these. */
  Map<String, String> settingsBelow(String parent) {
    Map<String, String> below = new HashMap<>();
    settings.forEach(
        (key, value) -> {
          if (key.startsWith(parent + ".") && key.length() > parent.length() + 1) {
            below.put(key.substring(parent.length() + 1), value);
          }
        });
    return below;
  }

  public synchronized SQLConf conf() {
    if (conf == null && session != null) {
      conf = (SQLConf) session.internals().confOf(settings);
    } else if (conf == null) {
      conf = new SQLConf();
      conf.settings().putAll(settings);
    }
    return conf;
  }

  @Override
  public void close() {
    isOpen = false;
    CURRENT.set(outer);
  }
}
