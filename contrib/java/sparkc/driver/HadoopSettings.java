package sparkc.driver;

import java.util.HashMap;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;

/**
 * The application's Hadoop configuration. The engine gets its changes as spark.hadoop.* settings.
 */
public final class HadoopSettings extends Configuration {
  private static final String PREFIX = "spark.hadoop.";

  private final Application application;
  private final Map<String, String> known = new HashMap<>(); // what the engine need not be told

  HadoopSettings(Application application) {
    String directory = System.getenv("HADOOP_CONF_DIR");
    for (String name : new String[] {"core-site.xml", "hdfs-site.xml"}) {
      if (directory != null) {
        addResource(new org.apache.hadoop.fs.Path(directory, name));
      }
    }
    super.set("io.file.buffer.size", "65536", "spark-default.xml");
    application
        .settings()
        .forEach(
            (key, value) -> {
              if (key.startsWith(PREFIX)) {
                super.set(key.substring(PREFIX.length()), value, null);
              }
            });
    forEach(each -> known.put(each.getKey(), each.getValue()));
    this.application = application;
  }

  @Override
  public synchronized void set(String name, String value, String source) {
    super.set(name, value, source);
    if (application != null) {
      application.setInAllSessions(PREFIX + name, value);
      known.put(name, value);
    }
  }

  @Override
  public synchronized void unset(String name) {
    super.unset(name);
    application.setInAllSessions(PREFIX + name, null);
    known.remove(name);
  }

  /** After addResource. */
  public synchronized void publishResources() {
    if (application == null) {
      return;
    }
    for (Map.Entry<String, String> each : this) {
      String[] sources = getPropertySources(each.getKey());
      boolean isDefault = sources != null && sources[sources.length - 1].endsWith("-default.xml");
      if (!each.getValue().equals(known.put(each.getKey(), each.getValue())) && !isDefault) {
        application.setInAllSessions(PREFIX + each.getKey(), get(each.getKey()));
      }
    }
  }
}
