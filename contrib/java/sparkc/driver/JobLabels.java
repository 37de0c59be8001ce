package sparkc.driver;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;

/** A thread's local properties. Those that the engine uses travel as tags of Spark Connect. */
public final class JobLabels {
  public static final String GROUP = "spark.jobGroup.id";
  public static final String DESCRIPTION = "spark.job.description";

  private static final Map<String, String> TAGGED =
      Map.of(GROUP, "group", DESCRIPTION, "description", "spark.scheduler.pool", "pool");
  private static final InheritableThreadLocal<Map<String, String>> PROPERTIES =
      new InheritableThreadLocal<>() {
        @Override
        protected Map<String, String> initialValue() {
          return new HashMap<>();
        }

        @Override
        protected Map<String, String> childValue(Map<String, String> parent) {
          return new HashMap<>(parent);
        }
      };

  private JobLabels() {}

  /** A tag cannot hold a comma. */
  private static String tag(String key, String value) {
    return "sparkc-"
        + TAGGED.get(key)
        + "-"
        + HexFormat.of().formatHex(value.getBytes(StandardCharsets.UTF_8));
  }

  public static String get(String key) {
    return PROPERTIES.get().get(key);
  }

  /** A null value removes it. */
  public static void set(Application application, String key, String value) {
    String old = PROPERTIES.get().put(key, value);
    for (Session session : application.allSessions()) {
      if (old != null && TAGGED.containsKey(key)) {
        session.removeTag(tag(key, old));
      }
      if (value != null && TAGGED.containsKey(key)) {
        session.addTag(tag(key, value));
      }
    }
  }

  public static void cancelGroup(Application application, String group) {
    application.allSessions().forEach(session -> session.interruptTag(tag(GROUP, group)));
  }
}
