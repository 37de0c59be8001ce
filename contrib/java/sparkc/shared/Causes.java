package sparkc.shared;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.lang.reflect.Field;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.apache.spark.QueryContext;
import org.apache.spark.SparkException;
import org.apache.spark.SparkThrowable;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/** Brings the exception of a function to the program, as the cause of its job's failure. */
public final class Causes {
  private static final String PARAMETER = "_exception"; // roles/common/conf/java.h
  private static final int TEXT_CHARS_MAX = 8000; // with the summary, below what an executor sends
  private static final int KEPT_MAX = 64;
  private static final int FRAMES_MAX = 64;
  private static final Pattern CONDITION = Pattern.compile("\\[([A-Z][A-Z0-9_.]*)\\] ");

  /** Only the application's own server may make this JVM deserialize. */
  private static volatile boolean isTrusted;

  /** The latest exceptions of connectors in this JVM, by their tickets. */
  private static final Map<String, Throwable> KEPT = new java.util.LinkedHashMap<>();

  private Causes() {}

  /** Returns what to send in place of the serialized exception. The program gets this very one. */
  public static synchronized String keep(Throwable error) {
    String ticket = java.util.UUID.randomUUID().toString();
    KEPT.put(ticket, error);
    if (KEPT.size() > KEPT_MAX) { // those of streams and of aborts are never taken
      KEPT.remove(KEPT.keySet().iterator().next());
    }
    return ticket;
  }

  private static synchronized Throwable take(String ticket) {
    return KEPT.remove(ticket);
  }

  public static void trustServer(boolean trusts) {
    isTrusted = trusts;
  }

  /** Null if it is too large or cannot be serialized. It shortens the stack trace. */
  public static String serialize(Throwable error) {
    StackTraceElement[] frames = error.getStackTrace();
    error.setStackTrace(java.util.Arrays.copyOf(frames, Math.min(frames.length, FRAMES_MAX)));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ObjectOutputStream out = new ObjectOutputStream(new DeflaterOutputStream(bytes))) {
      out.writeObject(error);
    } catch (IOException | RuntimeException | StackOverflowError unserializable) {
      return null;
    }
    String text = Base64.getEncoder().encodeToString(bytes.toByteArray());
    return text.length() <= TEXT_CHARS_MAX ? text : null;
  }

  private static Throwable deserialize(String text) {
    try {
      var bytes =
          new InflaterInputStream(new ByteArrayInputStream(Base64.getDecoder().decode(text)));
      return (Throwable) Loader.read(bytes, Thread.currentThread().getContextClassLoader());
    } catch (RuntimeException | LinkageError unreadable) {
      return null; // the message still has its stack trace
    }
  }

  /**
   * The client has no template for some conditions, such as Delta's, and then calls them legacy.
   */
  private static void restoreCondition(Throwable error) {
    Matcher named = CONDITION.matcher(String.valueOf(error.getMessage()));
    if (!(error instanceof SparkThrowable spark)
        || !String.valueOf(spark.getCondition()).startsWith("_LEGACY_ERROR_TEMP_31")
        || !named.lookingAt()) {
      return;
    }
    for (Class<?> type = error.getClass(); type != null; type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (field.getName().equals("errorClass") && field.getType() == Option.class) {
          Members.put(Members.field(type, field.getName()), error, Option.apply(named.group(1)));
        }
      }
    }
  }

  /** `error` is what Spark's client has made of the server's answer. */
  public static Throwable restore(Throwable error) {
    restoreCondition(error);
    if (!(error instanceof SparkException spark) || !isTrusted) {
      return error;
    }
    Map<String, String> parameters = new HashMap<>(spark.getMessageParameters());
    String text = parameters.remove(PARAMETER);
    if (text == null) {
      return error;
    }
    Throwable kept = take(text);
    if (kept != null) {
      return kept;
    }
    Throwable cause = deserialize(text);
    if (cause instanceof SparkThrowable typed && Failures.isOfEncoder(typed)) {
      return cause;
    }
    return new SparkException(
        spark.getMessage(),
        cause,
        Option.apply(spark.getCondition()),
        scala.collection.immutable.Map.from(CollectionConverters.asScala(parameters)),
        new QueryContext[0]);
  }
}
