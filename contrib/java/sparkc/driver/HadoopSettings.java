package sparkc.driver;

import org.apache.hadoop.conf.Configuration;

/** The application's Hadoop configuration: its keys are the spark.hadoop.* settings. */
public final class HadoopSettings extends Configuration {
  private static final String PREFIX = "spark.hadoop.";

  private final Application application;

  public HadoopSettings(Application application) {
    String directory = System.getenv("HADOOP_CONF_DIR");
    for (String name : new String[] {"core-site.xml", "hdfs-site.xml"}) {
      if (directory != null) {
        addResource(new org.apache.hadoop.fs.Path(directory, name));
      }
    }
    application
        .settings()
        .forEach(
            (key, value) -> {
              if (key.startsWith(PREFIX)) {
                super.set(key.substring(PREFIX.length()), value, null);
              }
            });
    this.application = application;
  }

  @Override
  public void set(String name, String value, String source) {
    super.set(name, value, source);
    if (application != null) {
      application.setInAllSessions(PREFIX + name, value);
    }
  }
}
