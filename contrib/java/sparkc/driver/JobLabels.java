package sparkc.driver;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import org.sparkproject.com.google.gson.JsonObject;

/** The local properties of each thread. They travel as tags of Spark Connect (service/labels.c). */
public final class JobLabels extends InheritableThreadLocal<Properties> {
  public static final String GROUP = "spark.jobGroup.id";

  private static final String TAGS = "spark.job.tags";
  private static final Map<String, String> TAGGED =
      Map.of(
          GROUP, "group", "spark.job.description", "description", "spark.scheduler.pool", "pool");

  final Application application;

  JobLabels(Application application) {
    this.application = application;
  }

  @Override
  protected Properties initialValue() {
    return new Properties();
  }

  @Override
  protected Properties childValue(Properties parent) {
    return (Properties) parent.clone();
  }

  /** A tag cannot hold a comma. */
  private static String tag(String name, String value) {
    return "sparkc-"
        + name
        + "-"
        + HexFormat.of().formatHex(value.getBytes(StandardCharsets.UTF_8));
  }

  public static String groupTag(String group) {
    return tag(TAGGED.get(GROUP), group);
  }

  /** It names the jobs of a request in the web UI. */
  public static String siteTag(String callSite) {
    return tag("site", callSite);
  }

  /** Those of addJobTag. */
  public Set<String> tags() {
    Set<String> tags = new TreeSet<>(List.of(get().getProperty(TAGS, "").split(",")));
    tags.remove("");
    return tags;
  }

  /** For a request of the calling thread. */
  List<String> asTags() {
    if (get().isEmpty()) {
      return List.of();
    }
    List<String> tags = new ArrayList<>(tags());
    JsonObject all = new JsonObject();
    for (String key : get().stringPropertyNames()) {
      all.addProperty(key, get().getProperty(key));
      if (TAGGED.containsKey(key)) {
        tags.add(tag(TAGGED.get(key), get().getProperty(key)));
      }
    }
    tags.add(tag("all", all.toString()));
    return tags;
  }
}
