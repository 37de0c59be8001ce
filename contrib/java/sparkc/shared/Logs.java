package sparkc.shared;

import java.io.File;
import java.util.stream.Stream;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.config.Configurator;

/** The settings of log4j. */
public final class Logs {
  private static final String FILE_PROPERTY = "log4j.configurationFile";
  private static final String OWN_FILE = "classpath:sparkc-log4j2.properties";
  private static boolean isQuiet;

  private Logs() {}

  /** Before the first logger is made. The user's own settings count, if there are any. */
  public static void configure(ClassLoader classes) {
    String[] properties = {FILE_PROPERTY, "log4j2.configurationFile", "log4j.configuration"};
    if (Stream.of(properties).anyMatch(key -> System.getProperty(key) != null)
        || classes.getResource("log4j2.properties") != null
        || classes.getResource("log4j2.xml") != null) {
      return;
    }
    String directory = System.getenv("SPARK_CONF_DIR");
    File file = directory == null ? null : new File(directory, "log4j2.properties");
    System.setProperty(FILE_PROPERTY, file != null && file.exists() ? file.getPath() : OWN_FILE);
  }

  /**
   * Database drivers log much at INFO, and a program in Python or SQL has no logger to say
   * otherwise.
   */
  public static synchronized void quieten(String level) {
    if (!isQuiet && OWN_FILE.equals(System.getProperty(FILE_PROPERTY))) {
      isQuiet = true;
      setLevel(level);
    }
  }

  public static void setLevel(String level) {
    Configurator.setRootLevel(Level.toLevel(level));
  }
}
