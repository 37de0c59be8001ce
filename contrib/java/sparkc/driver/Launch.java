package sparkc.driver;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import sparkc.shared.AddedFiles;
import sparkc.shared.Loader;
import sparkc.shared.Logs;
import sparkc.shared.TimeClasses;
import sparkc.worker.Main;

/** What cmd/jvm/launch.c hands to this JVM. */
final class Launch {
  static final String BINARY = System.getenv("SPARKC_BINARY");
  static final Path DIRECTORY = Path.of(System.getenv().getOrDefault("SPARKC_LAUNCH_DIR", ""));
  static final String MAIN_CLASS = "spark.sparkc.mainClass";
  private static final String CLASS_PATH = "java.class.path";
  private static final int BACKLOG = 4096;

  /** Settings that are no system properties: Spark's client would start Spark's server for some. */
  private static final Map<String, String> HIDDEN = new TreeMap<>();

  private static boolean servesFunctions;

  private Launch() {}

  /** As with spark-submit, the settings become system properties. Returns the user's classes. */
  static ClassLoader prepare() throws IOException {
    Warmup.beforeMain();
    String[] parts =
        new String(Files.readAllBytes(DIRECTORY.resolve("settings")), "UTF-8").split("\0", -1);
    for (int i = 0; i + 1 < parts.length; i += 2) {
      if (parts[i].startsWith("spark.") && !parts[i].equals("spark.api.mode")) {
        System.setProperty(parts[i], parts[i + 1]);
      } else {
        HIDDEN.put(parts[i], parts[i + 1]);
      }
    }
    if (System.getenv("SPARK_REMOTE") != null && System.getProperty("spark.remote") == null) {
      System.err.println("WARN: SPARK_REMOTE is ignored; use --remote to reach a server.");
    }
    Path files = Files.createDirectory(DIRECTORY.resolve("files"));
    for (Path file : paths("spark.files")) {
      Files.deleteIfExists(files.resolve(file.getFileName()));
      Files.createSymbolicLink(files.resolve(file.getFileName()), file);
    }
    AddedFiles.setForDriver(files.toFile());
    ClassLoader loader = ClassLoader.getSystemClassLoader();
    Loader.expand(System.getProperty("spark.driver.extraClassPath", ""))
        .forEach(Launch::addToClassPath);
    paths("spark.jars").forEach(jar -> addToClassPath(jar.toFile()));
    Logs.configure(loader);
    TimeClasses.setForDriver(Session::usesJava8Times);
    return loader;
  }

  /** Connectors plan in this JVM, and in local mode it is the executor's too. */
  static synchronized void serveFunctions() throws IOException {
    if (!servesFunctions) {
      ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
      listener.bind(
          UnixDomainSocketAddress.of(System.getProperty("sparkc.directory") + "/socket"), BACKLOG);
      Main.serveInApplication(listener);
      servesFunctions = true;
    }
  }

  /** As an agent would. Spark's client looks for some of the user's classes beside its own. */
  private static void addToClassPath(File path) {
    ClassLoader loader = ClassLoader.getSystemClassLoader();
    try {
      Method append =
          loader.getClass().getDeclaredMethod("appendToClassPathForInstrumentation", String.class);
      append.setAccessible(true);
      append.invoke(loader, path.getPath());
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException(
          "This Java cannot add " + path + " to its class path.", error);
    }
    System.setProperty(CLASS_PATH, System.getProperty(CLASS_PATH) + File.pathSeparator + path);
  }

  /** Those of a list that exist: a JAR that sparkc stands in for may not. */
  static List<Path> paths(String key) {
    return Stream.of(System.getProperty(key, "").split(","))
        .filter(path -> new File(path).exists())
        .map(Path::of)
        .toList();
  }

  /** Those of the command line, and the system properties that the program has set. */
  static Map<String, String> settings() {
    Map<String, String> settings = new TreeMap<>(HIDDEN);
    for (String key : System.getProperties().stringPropertyNames()) {
      if (key.startsWith("spark.")) {
        settings.put(key, System.getProperty(key));
      }
    }
    return settings;
  }
}
