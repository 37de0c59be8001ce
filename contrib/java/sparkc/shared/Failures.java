package sparkc.shared;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.InvocationTargetException;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.spark.SparkThrowable;
import org.apache.spark.SparkUnsupportedOperationException;

/** Says what users can do about code that does not run here. */
public final class Failures {
  public static final String ONLY_DRIVER =
      "A function cannot use a SparkSession or a SparkContext; only the driver can.";
  public static final String SCALA_2_12 =
      "It was compiled for Scala 2.12, but Spark 4 requires Scala 2.13. Build it again with Scala"
          + " 2.13 and Spark 4.";

  private static final int TEXT_CHARS_MAX = 8000; // in UTF-8, 8 KB below what an executor sends
  private static final Pattern OF_SCALA_2_12 =
      Pattern.compile(
          "scala[./](Serializable|collection[./](generic[./]CanBuildFrom|mutable[./]WrappedArray"
              + "|(Gen)?Traversable))");
  private static final Pattern OF_CLASSIC =
      Pattern.compile("cannot be cast to class org\\.apache\\.spark\\.sql\\.classic\\.");
  private static final Pattern OF_SPARK = Pattern.compile("org[./]apache[./]spark[./]");

  private Failures() {}

  /** Spark's exception, with a condition whose template is just the message. */
  public static RuntimeException unsupported(String message) {
    return new SparkUnsupportedOperationException(
        "_LEGACY_ERROR_TEMP_3107", Map.of("message", "[UNSUPPORTED_FEATURE] " + message));
  }

  /** Is it from `unsupported`? */
  public static boolean isRefusal(Throwable error) {
    return error instanceof SparkUnsupportedOperationException
        && error.getMessage().startsWith("[UNSUPPORTED_FEATURE]");
  }

  /** Throws it, as Scala would. The result is only for the caller's `throw`. */
  @SuppressWarnings("unchecked")
  public static <E extends Throwable> RuntimeException unchecked(Throwable error) throws E {
    throw (E) error;
  }

  /** Spark reports such an error of a task as it is, and not as the cause of another. */
  static boolean isOfEncoder(SparkThrowable error) {
    return "NOT_NULL_ASSERT_VIOLATION".equals(error.getCondition());
  }

  /** Does the text name a class that Scala 2.13 no longer has? */
  public static boolean isOfScala212(String text) {
    return OF_SCALA_2_12.matcher(text).find();
  }

  private static String remedyOf(Throwable error) {
    String text = String.valueOf(error.getMessage());
    if (error instanceof OutOfMemoryError) {
      return "Raise the heap with --driver-memory, or for functions on a cluster"
          + " --executor-memory.";
    }
    if (error instanceof ClassCastException && OF_CLASSIC.matcher(text).find()) {
      return "This code uses Spark SQL's internals, which sparkc does not have: see docs/java.md.";
    }
    if (!(error instanceof LinkageError || error instanceof ClassNotFoundException)
        || error instanceof ExceptionInInitializerError
        || text.startsWith("Could not initialize")) {
      return null;
    }
    if (error instanceof UnsupportedClassVersionError) {
      return "Set JAVA_HOME to a Java as new as the one that the JAR was compiled for.";
    }
    if (isOfScala212(text) || text.contains("scala.collection.Seq")) {
      return SCALA_2_12;
    }
    return OF_SPARK.matcher(text).find()
        ? "These jars of Spark lack it. Build the application for their release, or add its JAR."
        : "Put the class into the application's JAR, or name its JAR in --jars.";
  }

  /** The stack trace, and then the remedy if there is one. */
  public static String describe(Throwable thrown) {
    Throwable error = thrown instanceof InvocationTargetException ? thrown.getCause() : thrown;
    StringWriter text = new StringWriter();
    error.printStackTrace(new PrintWriter(text));
    Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    for (Throwable cause = error; cause != null && seen.add(cause); cause = cause.getCause()) {
      String remedy = remedyOf(cause);
      if (remedy != null) {
        return text + "sparkc: " + remedy + "\n";
      }
    }
    return text.toString();
  }

  /** The same for a message: without our own frames, and without the middle of a long trace. */
  public static String summarize(Throwable thrown) {
    List<String> lines =
        describe(thrown).lines().filter(line -> !line.startsWith("\tat sparkc.")).toList();
    String text = String.join("\n", lines).replace("\0", "\\0");
    int half = TEXT_CHARS_MAX / 2;
    return text.length() <= TEXT_CHARS_MAX
        ? text
        : text.substring(0, half) + "\n\t...\n" + text.substring(text.length() - half);
  }
}
