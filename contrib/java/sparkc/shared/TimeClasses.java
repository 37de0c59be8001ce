package sparkc.shared;

import java.lang.reflect.Proxy;
import java.util.function.BooleanSupplier;
import org.apache.spark.sql.internal.DefaultSqlApiConf$;
import org.apache.spark.sql.internal.SqlApiConf;

/** Makes Spark's encoders follow spark.sql.datetime.java8API.enabled, which its client does not. */
public final class TimeClasses {
  /** The setting of the task that the thread runs; null outside a task. */
  public static final ThreadLocal<Boolean> OF_TASK = new ThreadLocal<>();

  private static volatile BooleanSupplier ofDriver = () -> false;

  public static final SqlApiConf CONF =
      (SqlApiConf)
          Proxy.newProxyInstance(
              SqlApiConf.class.getClassLoader(),
              new Class<?>[] {SqlApiConf.class},
              (proxy, method, arguments) ->
                  method.getName().equals("datetimeJava8ApiEnabled")
                      ? usesJava8Times()
                      : method.invoke(DefaultSqlApiConf$.MODULE$, arguments));

  private TimeClasses() {}

  private static boolean usesJava8Times() {
    return OF_TASK.get() == null ? ofDriver.getAsBoolean() : OF_TASK.get();
  }

  public static void setForDriver(BooleanSupplier usesJava8Times) {
    ofDriver = usesJava8Times;
  }
}
