package sparkc.driver;

import java.util.concurrent.atomic.AtomicLong;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkThrowable;
import org.apache.spark.sql.connect.SparkSession;
import org.apache.spark.sql.connect.SparkSession$;
import org.apache.spark.sql.connect.client.SparkConnectClient;

/** Spark's Connect session, with what programs expect of a classic one. */
public final class Session extends SparkSession {
  private static final long serialVersionUID = 1;
  private static final AtomicLong PLAN_IDS = new AtomicLong();

  private final transient Application application;

  Session(Application application, SparkConnectClient client) {
    super(client, PLAN_IDS);
    this.application = application;
  }

  Application application() {
    return application;
  }

  /** Of the active session. */
  static boolean usesJava8Times() {
    scala.Option<SparkSession> active = SparkSession.getActiveSession();
    return active.isDefined()
        && active
            .get()
            .conf()
            .get("spark.sql.datetime.java8API.enabled", "")
            .equalsIgnoreCase("true");
  }

  /** False if the setting cannot change any more. */
  boolean trySet(String key, String value) {
    try {
      conf().set(key, value);
      return !key.equals("spark.master");
    } catch (Exception error) { // Scala's are all unchecked
      if (error instanceof SparkThrowable spark
              && String.valueOf(spark.getCondition()).startsWith("CANNOT_MODIFY")
          || String.valueOf(error.getMessage()).startsWith("[CANNOT_MODIFY")) {
        return false;
      }
      throw error;
    }
  }

  @Override
  public SparkContext sparkContext() {
    return application.context();
  }

  @Override
  public Session newSession() {
    return application.connect(null);
  }

  /** As in classic Spark, it stops the application. */
  @Override
  public void close() {
    application.stop();
  }

  /** `isServed`: the server still runs, and is to release the session. */
  void disconnect(boolean isServed) {
    if (isServed) {
      super.close();
    } else {
      client().shutdown();
      SparkSession$.MODULE$.onSessionClose(this);
    }
  }

  /** A function may refer to the session by accident, as long as it does not use it. */
  private Object writeReplace() {
    return null;
  }
}
