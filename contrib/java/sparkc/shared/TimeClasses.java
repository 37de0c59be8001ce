package sparkc.shared;

import java.lang.reflect.Proxy;
import java.util.function.BooleanSupplier;
import org.apache.spark.sql.internal.DefaultSqlApiConf$;
import org.apache.spark.sql.internal.SqlApiConf;
import org.apache.spark.sql.internal.SqlApiConfHelper;

/** Makes Spark's encoders follow spark.sql.datetime.java8API.enabled, which its client does not. */
public final class TimeClasses {
  private TimeClasses() {}

  public static void install(BooleanSupplier usesJava8Times) {
    SqlApiConf conf =
        (SqlApiConf)
            Proxy.newProxyInstance(
                SqlApiConf.class.getClassLoader(),
                new Class<?>[] {SqlApiConf.class},
                (proxy, method, arguments) ->
                    method.getName().equals("datetimeJava8ApiEnabled")
                        ? usesJava8Times.getAsBoolean()
                        : method.invoke(DefaultSqlApiConf$.MODULE$, arguments));
    SqlApiConfHelper.setConfGetter(() -> conf);
  }
}
